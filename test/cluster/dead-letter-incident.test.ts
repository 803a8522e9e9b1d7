import test from 'ava';
import type { DeadLetter } from '../../src/client/index.ts';
import { flotilla as run } from '../cli/flotilla.ts';
import { wordsOf } from '../dashboard/support.ts';
import { within } from '../support/wait.ts';
import { startTwoBrokerGroups } from './two-broker-groups.ts';

test('an operator finds out why a group is behind, unblocks it and redrives each dead letter once', async (t) => {
  t.timeout(300_000);
  const { cluster, flotilla } = await startTwoBrokerGroups(t);
  const { admin } = flotilla;
  const origin = `http://${cluster.brokers[0]?.adminAddress}`;
  const read = async (path: string) => wordsOf(await (await fetch(origin + path)).text());
  const shows = (path: string, text: RegExp) =>
    within(60_000, async () => text.test(await read(path)), `${path} shows ${text.source}`);
  const post = (path: string, form: Record<string, string> = {}) =>
    fetch(origin + path, {
      method: 'POST',
      body: new URLSearchParams(form),
      headers: { origin },
      redirect: 'manual',
    });
  const cli = (...args: string[]) => run([...args, '--namesrv', cluster.namesrvAddresses.join(',')]);

  await admin.createTopic({ name: 'orders', type: 'FIFO', brokerGroups: ['g0'] });
  await admin.createTopic({ name: 'refunds', brokerGroups: ['g1'] });
  await admin.updateGroup({ group: 'billing', maxAttempts: 1000, retry: ['200ms'] });
  for (const body of ['poison', 'second', 'third'])
    await flotilla.send('orders', body, { messageGroup: 'ann' });
  await admin.resetGroup({ group: 'billing', topic: 'orders', to: 'earliest' });
  await shows('/groups/billing', /No consumer is receiving from orders, which has a backlog of 3 messages/);

  const processed: string[] = [];
  let isFixed = false;
  for (const topic of ['orders', 'refunds']) {
    const consumer = flotilla.consumer(topic, { group: 'billing' });
    const running = consumer.run(({ body }) => {
      const text = body.toString();
      if (!isFixed && /poison|refund/.test(text)) throw new Error(`cannot parse ${text}`);
      processed.push(text);
    });
    t.teardown(() => consumer.close().then(() => running));
  }
  await shows(
    '/groups/billing',
    /blocks at least 2 messages of orders.*Message group: ann .*cannot parse poison/,
  );
  t.regex((await cli('group', 'describe', 'billing')).stderr, /blocks at least 2 .*cannot parse poison/);

  t.regex(await read('/groups/billing/change?retry=soon'), /settings are invalid/);
  t.regex(await read('/groups/billing/change?maxAttempts=1'), /1 setting would change/);
  t.is((await post('/groups/billing/change', { maxAttempts: '0' })).status, 409);
  t.is((await post('/groups/billing/change', { maxAttempts: '1' })).status, 303);
  t.like((await admin.group('billing')).settings, { maxAttempts: 1, retry: { delaysMs: [200] } });
  await within(60_000, () => processed.length === 2, 'the message group continues');
  for (const body of ['refund 1', 'refund 2', 'refund 3']) await flotilla.send('refunds', body);

  await shows('/groups', /billing 0 4 .* has dead letters/);
  t.regex(await read('/cluster'), /4 dead letters in 1 consumer group/);
  t.regex(await read('/groups/billing'), /Dead letters: 4\..*cannot parse refund/);
  t.regex(await read('/groups/billing/dead-letters'), /3 like Error: cannot parse refund/);
  const letters: DeadLetter[] = [];
  for (let after: string | undefined = ''; after !== undefined;) {
    const page = await admin.readDeadLetters({ group: 'billing', max: 3, after });
    letters.push(...page.letters);
    after = page.next;
  }
  t.deepEqual(
    letters.map(({ position }) => position),
    ['g1:0:2', 'g1:0:1', 'g1:0:0', 'g0:0:0'],
  );
  t.like(letters[0], { originalTopic: 'refunds', attempts: 1, reason: 'attempts exhausted' });
  t.is((await cli('dlq', 'show', 'billing', '--oldest', '--max', '1', '-o', 'name')).stdout, 'g0:0:0\n');
  await t.throwsAsync(admin.readDeadLetters({ group: 'biling' }), { code: 'GROUP_NOT_FOUND' });
  await t.throwsAsync(admin.redriveOne({ group: 'billing', position: '2' }), { code: 'INVALID_ARGUMENT' });

  isFixed = true;
  const one = '/groups/billing/redrive?position=g1:0:2';
  t.regex(await read(one), /would be redriven to refunds/);
  t.is((await post(one)).status, 303);
  await t.throwsAsync(admin.redriveOne({ group: 'billing', position: 'g1:0:2' }), {
    code: 'MESSAGE_NOT_FOUND',
  });
  t.like(await cli('dlq', 'redrive', 'billing', '--position', 'g1:0:0'), { code: 0 });
  t.regex(await read('/groups'), /billing \d 2 /, 'dead letters are not lag');
  await shows('/groups', /billing 0 2 /);
  const json = async (...args: string[]): Promise<unknown> =>
    JSON.parse((await cli(...args, '--json')).stdout);
  const deadLetterQueue = { topic: '%DLQ%billing', lag: 1 };
  t.like(await json('group', 'describe', 'billing'), { lag: 0, deadLetters: 2, queues: [deadLetterQueue] });
  t.like(await json('group', 'ls'), [{ group: 'billing', lag: 0, topics: 2 }]);
  const { stdout: table } = await cli('group', 'describe', 'billing');
  t.regex(table, /^billing {2}lag 0, .*\ndead letters 2\n/);
  t.notRegex(table, /%DLQ%/);
  t.is((await post('/groups/billing/redrive')).status, 303);
  await shows('/groups/billing', /Keeping up, with no dead letters/);
  await within(60_000, () => processed.length >= 6, 'the redriven messages are processed');
  t.deepEqual(processed.toSorted(), ['poison', 'refund 1', 'refund 2', 'refund 3', 'second', 'third']);
  const stored = (await admin.topic('refunds')).queues.reduce((sum, { maxOffset }) => sum + maxOffset, 0);
  t.is(stored, 6, 'each refund was sent once and redriven once');
});
