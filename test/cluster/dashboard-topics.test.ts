import test from 'ava';
import type { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { connect, type Flotilla } from '../../src/client/index.ts';
import { ResourceStack } from '../../src/lifecycle/resource-stack.ts';
import { wordsOf } from '../dashboard/support.ts';
import { startInProcess } from '../support/in-process-cluster.ts';
import { within } from '../support/wait.ts';

const opened = new ResourceStack();
let cluster: LocalCluster;
let flotilla: Flotilla;

test.before(async () => {
  cluster = opened.use(await startInProcess({ brokers: 1, groups: 2, segmentBytes: 16 << 20 }));
  await cluster.groupsMet();
  flotilla = opened.use(
    await connect({ addresses: cluster.brokers.map(({ clientAddress }) => clientAddress) }),
  );
});
test.after.always(() => opened[Symbol.asyncDispose]());

/** Returns the page from each process once it contains this text. */
function pagesWith(path: string, words: RegExp): Promise<readonly string[]> {
  return Promise.all(
    [...cluster.namesrvs, ...cluster.brokers].map(async ({ adminAddress }) => {
      let text = '';
      const hasWords = async (): Promise<boolean> => {
        text = wordsOf(await (await fetch(`http://${adminAddress}${path}`)).text());
        return words.test(text);
      };
      await within(30_000, hasWords, () => `${words.source} in ${text}`);
      return text;
    }),
  );
}

test.serial('every process shows all settings of a topic', async (t) => {
  await flotilla.admin.createTopic({ name: 'logs', unconsumed: 'drop', maxSendRate: 5000, index: 'off' });
  for (const text of await pagesWith('/topics/logs', /Oldest message/))
    t.regex(text, /deleted by retention Send quota 5,000 messages per second Message index off/);
});

test.serial('each of 40 queues shows the time of its oldest message', async (t) => {
  await flotilla.admin.createTopic({ name: 'clicks', queues: 20, brokerGroups: 'all' });
  const fill = async (): Promise<boolean> => {
    await Promise.all(Array.from({ length: 40 }, () => flotilla.send('clicks', 'click')));
    const { queues } = await flotilla.admin.topic('clicks');
    return queues.every(({ maxOffset }) => maxOffset > 0);
  };
  await within(30_000, fill, 'a message in each queue');
  for (const text of await pagesWith('/topics/clicks', /Oldest message(?!.*unknown)/))
    t.is(text.slice(text.indexOf('Oldest message')).match(/ UTC/g)?.length, 40);
});

test.serial('every process shows what a drain moves', async (t) => {
  await flotilla.admin.createTopic({ name: 'views', brokerGroups: 'all' });
  await flotilla.admin.brokerGroups.drain('g1');
  for (const text of await pagesWith('/topics/views', /g1 drained 50 % 60 slices 0 % 0 slices/))
    t.regex(text, /Home g0 Goal all broker groups.* g0 open 50 % 60 slices 100 % 120 slices/);
  for (const text of await pagesWith('/cluster', /Moving .* views /)) t.regex(text, /views .*g1 50 % → 0 %/);
});
