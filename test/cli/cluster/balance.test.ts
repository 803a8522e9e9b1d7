import test from 'ava';
import { idleGroups } from '../../../src/cli/cluster/health.ts';
import { connect } from '../../../src/client/connect/connect.ts';
import { refused, type Outcome } from '../../../src/errors/outcome.ts';
import type { ClusterView } from '../../../src/model/cluster.ts';
import { inOrderFor, placed } from '../../../src/model/placement.ts';
import type { TopicConfig } from '../../../src/model/topics.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import { startGateway } from '../../gateway/harness.ts';
import { FakeBackend } from '../../support/fake-backend.ts';
import { flotilla } from '../flotilla.ts';

/** A cluster to which a second broker group has been added. */
class GrownCluster extends FakeBackend {
  readonly spreads: string[] = [];
  readonly goals: string[] = [];

  override get view(): ClusterView {
    const { clusterName, groups } = super.view;
    const known = groups.map((group) => ({ ...group, format: dataFormats.newest }));
    const added = known.map((group) => ({ ...group, name: 'g1', topics: new Map<string, TopicConfig>() }));
    return { clusterName, groups: [...known, ...added] };
  }

  override spreadTopic(order: {
    readonly topic: string;
    readonly dryRun: boolean;
    readonly goal: readonly string[];
  }): Promise<Outcome<TopicConfig>> {
    const { topic, dryRun, goal } = order;
    this.goals.push(goal.join());
    if (topic === 'busy') return Promise.resolve(refused('CHANGE_PENDING', 'it moves just now'));
    if (topic === 'fifo') return Promise.resolve(refused('INVALID_ARGUMENT', 'it is FIFO'));
    if (!dryRun) this.spreads.push(topic);
    return super.spreadTopic(order);
  }
}

const shared = { before: ['g0'], after: ['g0', 'g1'] };
const stays = { before: ['g0'], after: ['g0'] };

test('balance spreads single-group topics and explains why others stay', async (t) => {
  const backend = new GrownCluster([]);
  await using gateway = await startGateway({}, undefined, { backend });
  for (const name of ['orders', 'clicks', 'fifo', '%DLQ%workers']) backend.addTopic(name);
  backend.addTopic('chosen', { placement: placed(['g0'], 1) });
  const run = (...args: string[]) =>
    flotilla(['cluster', 'balance', ...args], { FLOTILLA_NAMESRV: gateway.address });
  const [dry, data] = await Promise.all([run('--dry-run'), run('--dry-run', '--json')]);
  t.regex(dry.stderr, /would rebalance 2 topics/);
  t.regex(dry.stdout, /^clicks +g0 +g0, g1 *$\n^fifo +g0 +g0 +it is FIFO$\n^orders +g0 +g0, g1 *$/m);
  t.is(dry.code, 0);
  t.deepEqual(JSON.parse(data.stdout), [
    { topic: 'clicks', ...shared },
    { topic: 'fifo', ...stays, refusal: { code: 'INVALID_ARGUMENT', message: 'it is FIFO' } },
    { topic: 'orders', ...shared },
  ]);
  t.deepEqual(backend.spreads, []);
  backend.addTopic('busy');
  const done = await run();
  t.regex(done.stderr, /rebalanced 2 topics/);
  t.regex(done.stderr, /1 topic cannot be rebalanced yet: run the command again later/);
  t.not(done.code, 0);
  t.deepEqual(backend.spreads.toSorted(), ['clicks', 'orders']);
});

test('a topic with a fixed number of broker groups moves if that improves the balance', async (t) => {
  const backend = new GrownCluster([]);
  await using gateway = await startGateway({}, undefined, { backend });
  const names = Array.from({ length: 40 }, (_, at) => `topic-${at}`);
  for (const name of names) backend.addTopic(name, { placement: { ...placed(['g0'], 1), goal: ['1'] } });
  backend.addTopic('named', { placement: { ...placed(['g0'], 1), goal: ['g0'] } });
  backend.addTopic('both', { placement: { ...placed(['g0', 'g1'], 1), goal: ['2'] } });
  const moved = names.filter((name) => inOrderFor(name, ['g0', 'g1'])[0] === 'g1').toSorted();
  t.true(moved.length > 10 && moved.length < 30, `${moved.length} of 40`);
  const dry = await flotilla(['cluster', 'balance', '--dry-run', '--json'], {
    FLOTILLA_NAMESRV: gateway.address,
  });
  t.deepEqual(
    JSON.parse(dry.stdout),
    moved.map((topic) => ({ topic, before: ['g0'], after: ['g1'] })),
  );
  t.deepEqual(new Set(backend.goals), new Set(['1']), 'the number stays');
});

test('the SDK can balance too, and a cluster of one broker group needs no changes', async (t) => {
  for (const [backend, topics] of [
    [new GrownCluster([]), [{ topic: 'orders', ...shared }]],
    [new FakeBackend([]), []],
  ] as const) {
    await using gateway = await startGateway({}, undefined, { backend });
    backend.addTopic('orders');
    await using client = await connect({ addresses: [gateway.address] });
    t.deepEqual(await client.admin.balance({ dryRun: true }), topics);
    t.deepEqual(await client.admin.balance(), topics);
  }
});

test('health reports an idle broker group until the older topics are spread to it', (t) => {
  const backend = new GrownCluster([{ name: 'b0', live: true, address: 'a:1' }]);
  t.deepEqual(idleGroups(backend.view), [], 'there is nothing to share');
  backend.addTopic('orders');
  t.deepEqual(idleGroups(backend.view), ['g1']);
  backend.addTopic('orders', { placement: placed(['g0', 'g1'], 1) });
  t.deepEqual(idleGroups(backend.view), []);
});
