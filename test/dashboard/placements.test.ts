import test from 'ava';
import { done } from '../../src/errors/outcome.ts';
import { UserAuthenticator } from '../../src/gateway/access/authenticator.ts';
import { placed, settled, spread } from '../../src/model/placement.ts';
import type { TopicConfig } from '../../src/model/topics.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import { plainRecord } from '../../src/store/settings/user-record.ts';
import { keys, rule } from '../gateway/access/support.ts';
import { startGateway, testSecrets } from '../gateway/harness.ts';
import { FakeBackend } from '../support/fake-backend.ts';
import { PartialBackend } from '../support/partial-backend.ts';
import { startDashboard, wordsOf } from './support.ts';

const shared = placed(['g0', 'g1'], 1);
const moving = spread(placed(['g0'], 1), ['g0', 'g1'], 2);

/** Reads a cluster whose g1 has never responded. */
async function read(path: string, ...topics: readonly Partial<TopicConfig>[]): Promise<string> {
  const backend = new PartialBackend([]);
  for (const [at, topic] of topics.entries()) backend.addTopic(`t${at}`, topic);
  await using gateway = await startGateway({}, undefined, { backend });
  await using pages = await startDashboard(gateway);
  return wordsOf(await (await pages.get(path)).text());
}

test('a shared topic shows its home, its goal, and the share and mode of each broker group', async (t) => {
  const text = await read('/topics/t0', { placement: { ...shared, home: 1, goal: ['2'] } });
  t.regex(text, /Home g1 Goal any 2 broker groups Slices 120, /);
  t.regex(text, /Mode Share g0 open 50 % 60 slices g1 unknown 50 % 60 slices Consumer groups/);
  const placement = { ...placed(['g0', 'g1'], 1, 3), goal: ['g0', 'g1'] };
  t.regex(
    await read('/topics/t0', { type: 'FIFO', queues: 3, placement }),
    /Goal g0, g1 Slices 3, one for each queue .* g0 open 33 % 1 slice g1 unknown 67 % 2 slices /,
  );
  const left = { ...placed(['g0', 'g7'], 1), owners: [0, 120] };
  t.regex(await read('/topics/t0', { placement: left }), /g7 retired 0 % /);
  t.notRegex(await read('/topics/t0', {}), /Placement/);
});

test('a move shows the shares before and after', async (t) => {
  t.regex(
    await read('/topics/t0', { placement: moving }),
    /Before After g0 open 100 % 120 slices 50 % 60 slices g1 unknown 0 % 0 slices 50 % .* 60 slices are being reassigned/,
  );
});

test('the cluster and the list name the topics that move, and no others', async (t) => {
  const coolingDown = [{ placement: settled(moving) }, { placement: spread(shared, shared.groups, 2) }, {}];
  t.notRegex(await read('/cluster', ...coolingDown), /Moving/);
  const topics = [...coolingDown, { placement: moving }];
  t.regex(await read('/cluster', ...topics), /of 1 topic .* t3 g0 100 % → 50 % g1 0 % → 50 % 60 of 120 /);
  t.deepEqual((await read('/topics', ...topics)).match(/\w+ moving/g), ['t3 moving']);
  const many = Array.from({ length: 13 }, () => ({ placement: moving }));
  t.regex(await read('/cluster', ...many), /of 13 topics .* And 3 more/);
});

test('visitors see only the moves of their own topics', async (t) => {
  const secretKey = 'k'.repeat(32);
  const backend = new FakeBackend([]);
  const names = ['orders', 'secret'];
  for (const name of names) backend.addTopic(name, { placement: moving });
  backend.topicTotals = () =>
    Promise.resolve(done(names.map((name) => ({ name, sent: 0, stored: 0, groups: [] }))));
  const sealedSecret = testSecrets.seal('alice', Buffer.from(secretKey));
  const rules = [rule('allow topic orders sub')];
  backend.access.restore(
    plainRecord({ name: 'alice', sealedSecret, administrator: false, enabled: true, rules }),
  );
  const gate = new UserAuthenticator({
    clock: systemClock,
    administrator: keys('root', secretKey),
    users: () => backend.access.users,
    secrets: testSecrets,
    clockSkewMs: 60_000,
  });
  await using gateway = await startGateway({}, () => gate, { backend });
  await using pages = await startDashboard(gateway, { gate });
  const { headers } = await pages.post('/login', { accessKey: 'alice', secretKey });
  const cookie = headers.get('set-cookie')?.split(';')[0] ?? '';
  const text = wordsOf(await (await pages.get('/cluster', { cookie })).text());
  t.regex(text, /Moving slices of 1 topic .* orders /);
  t.notRegex(text, /secret/);
});
