import test from 'ava';
import { heartbeat } from '../../../src/classic-client/requests/membership.ts';
import { checkHealth } from '../../../src/cli/cluster/health.ts';
import { within } from '../../support/wait.ts';
import { startBroker } from './support.ts';

const { flotilla, peer, address, gatewayClock } = await startBroker({
  sets: ['consumerGroups.filterExpiry=1s'],
});

async function findings(wait = 0): Promise<string> {
  const health = await checkHealth({ namesrv: [address], timeout: 10_000, wait });
  return health.findings.map(({ what, next }) => `${what}; ${next}`).join('\n');
}

function subscribing(clientId: string, expression: string): ReturnType<typeof heartbeat> {
  return heartbeat(clientId, {
    consumers: [{ groupName: 'classic', subscriptions: [{ topic: 'ready', expression }] }],
  });
}

test.serial(
  'classic consumers with different filters are warned, and health reports them until they agree',
  async (t) => {
    const [a, b] = [peer(), peer()];
    await a.call(subscribing('a', 'email || push'));
    await b.call(subscribing('b', 'sms'));
    t.regex(await findings(), /group classic on topic ready: .*"tag sms".*filter-conflict\.md/);
    t.is(await findings(1000), '', 'a rollout that waits for the brokers is not blocked');
    gatewayClock.advance(10_000);
    await t.throwsAsync(b.call(subscribing('b', 'sms')), { message: /skip each other's messages/ });
    await b.call(subscribing('b', 'push||email'));
    t.is(await findings(), '');
  },
);

test.serial(
  'SDK workers with different filters share a backlog, and are warned when a filter expires',
  async (t) => {
    await flotilla.admin.createTopic({ name: 'jobs' });
    const send = (tag: string) => flotilla.send('jobs', 'job', { tag });
    await Promise.all(Array.from({ length: 900 }, (_, i) => send(['email', 'sms', 'fax'][i % 3] ?? '')));
    const handled: string[] = [];
    const start = (filter: string) => {
      const consumer = flotilla.consumer('jobs', { group: 'workers', filter });
      void consumer.run(({ tag }) => void handled.push(`${filter} ${tag}`));
      t.teardown(() => consumer.close());
      return consumer;
    };
    const email = start('email');
    await within(20_000, () => handled.length === 300, 'the first worker passes the backlog');
    const sms = start('sms');
    await within(20_000, () => handled.length === 600, 'the second worker gets its jobs');
    t.deepEqual([...new Set(handled)], ['email email', 'sms sms']);
    // The process emits the warning only once, for whichever worker learns of the expiry first.
    const warnings: string[] = [];
    process.on('warning', ({ message }) => warnings.push(message));
    await sms.close();
    await send('sms');
    await within(
      20_000,
      async () => (await findings()).includes('dead-lettered 1 message'),
      'the filter expires',
    );
    await email.close();
    start('email');
    await within(20_000, () => warnings.join().includes('"tag sms" has no consumer'), 'a worker is warned');
  },
);

test.serial('a redrive keeps a dead letter that the connected classic consumers would skip', async (t) => {
  await flotilla.admin.createTopic({ name: 'failed', queues: 1 });
  await flotilla.admin.updateGroup({ name: 'changed', maxAttempts: 1 });
  await flotilla.send('failed', 'job', { tag: 'sms' });
  const consumer = flotilla.consumer('failed', { group: 'changed' });
  void consumer.run(() => Promise.reject(new Error('the handler failed')));
  const isDead = async () => (await flotilla.admin.deadLetters('changed')).some(({ left }) => left > 0);
  await within(20_000, isDead, 'a dead letter');
  await consumer.close();
  const classic = peer();
  for (const [expression, moved] of [
    ['email', 0],
    ['email || sms', 1],
  ] as const) {
    const subscriptions = [{ topic: 'failed', expression }];
    await classic.call(heartbeat('c', { consumers: [{ groupName: 'changed', subscriptions }] }));
    t.like(await flotilla.admin.redrive({ group: 'changed' }), { moved, skipped: 1 - moved });
  }
});
