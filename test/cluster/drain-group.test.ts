import test, { type ExecutionContext } from 'ava';
import type { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { ownersOf } from '../../src/model/placement.ts';
import { flotilla as runFlotilla } from '../cli/flotilla.ts';
import { eventually, within } from '../support/wait.ts';
import { sendDuringChange } from './send-during-change.ts';
import { startTwoBrokerGroups } from './two-broker-groups.ts';

function cliOf(t: ExecutionContext, { namesrvAddresses }: LocalCluster) {
  const env = { FLOTILLA_NAMESRV: namesrvAddresses.join(',') };
  return async (...args: readonly string[]): Promise<unknown> => {
    const { code, stdout, stderr } = await runFlotilla(['cluster', ...args, '--json'], env);
    t.is(code, 0, `${args.join(' ')}: ${stderr}`);
    return JSON.parse(stdout);
  };
}

test('the unmodified client notices nothing while a broker group is drained', async (t) => {
  t.timeout(300_000);
  const { cluster, flotilla } = await startTwoBrokerGroups(t);
  const { admin } = flotilla;
  const run = cliOf(t, cluster);
  await admin.createTopic({ name: 'clicks', queues: 2, brokerGroups: 'all' });
  await admin.createTopic({ name: 'orders', brokerGroups: ['g1'] });
  const placementOf = async (topic: string) => (await admin.topic(topic)).config.placement;
  const hasTopics = async (): Promise<boolean> =>
    (await admin.cluster()).groups.every(({ topics }) => topics.has('clicks'));
  await within(60_000, hasTopics, 'both broker groups show the topic');

  await sendDuringChange(t, { cluster, flotilla }, async () => {
    t.like(await run('drain', 'g1', '--dry-run'), [{ group: 'g1' }]);
    t.deepEqual(await run('drain', 'g1', '--wait', '50s'), []);
  });
  for (const topic of ['clicks', 'orders']) {
    const placement = await placementOf(topic);
    t.deepEqual(placement && ownersOf(placement), ['g0'], topic);
  }
  t.like(await run('status'), [{ groupMode: 'open' }, { groupMode: 'draining' }]);
  await t.throwsAsync(admin.brokerGroups.drain('g0'), { code: 'CHANGE_REFUSED' });
  t.is((await admin.createTopic({ name: 'later' })).placement, undefined);
  t.deepEqual(await admin.brokerGroups.drain('g1'), [], 'a retry succeeds');

  t.like(await run('undrain', 'g1'), { group: 'g1', mode: 'open' });
  const isBack = async (): Promise<boolean> => {
    const placement = await placementOf('orders');
    return placement !== undefined && ownersOf(placement).join() === 'g1';
  };
  await eventually(90_000, isBack, 'the topic that was only there returns a minute after its move');
});
