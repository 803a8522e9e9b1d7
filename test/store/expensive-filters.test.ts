import test from 'ava';
import { followerPull } from '../../src/broker/follower-pull.ts';
import { observeUsage } from '../../src/broker/storage/usage/usage-metrics.ts';
import { assert } from '../../src/errors/flotilla-error.ts';
import { Metrics } from '../../src/metrics/metrics.ts';
import type { RedriveResult } from '../../src/model/dead-letters.ts';
import { compileFilter } from '../../src/model/filter/filter-cache.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import type { PullResult } from '../../src/model/classic/queues.ts';
import { logStart, type ScannedRecords } from '../../src/model/message/message-search.ts';
import type { Delivery, ReadMessagesResult, ReceiveRequest } from '../../src/store/api.ts';
import { pull, pullRequest, valueOf } from './classic/support.ts';
import { anything, lookedUp, take } from './search/support.ts';
import { keys, open, selecting, start } from './selectors/support.ts';
import { bodyOf, plain, receiveRequest, sendGroup, type World } from './support.ts';

const expression = "text LIKE '%x%' OR text LIKE '%y%' OR text LIKE '%z%'";
const filter = { kind: 'sql', expression } as const;
const count = 40;
const ids = Array.from({ length: count }, (_, i) => String(i));
const wanted = ['3', '13', '23', '33'];
const bodies = (found: readonly { readonly record: Buffer }[]): string[] =>
  found.map(({ record }) => bodyOf(record));

/** Opens a store in which every term of a filter takes a turn of its own. */
async function backlog(): Promise<World> {
  const world = await open({ filterTurnUnits: 1 });
  const specs = ids.map((id) => ({ id, keys: ['k'], properties: { text: wanted.includes(id) ? 'z' : 'a' } }));
  await world.value((reply) => world.leader.sends.send(sendGroup(...specs), reply));
  return world;
}

async function batches(world: World, request: Partial<ReceiveRequest>): Promise<string[][]> {
  const all: string[][] = [];
  for (let got: readonly Delivery[]; (got = await take(world, request)).length > 0;) all.push(bodies(got));
  return all;
}

for (const [name, request] of Object.entries({ filter: { filter }, selector: selecting(expression) }))
  test(`a receive whose ${name} runs out of time responds early, and skips nothing`, async (t) => {
    await using world = await backlog();
    const got = await batches(world, request);
    t.deepEqual(got.flat(), wanted);
    t.true(got.length > 1);
  });

test('different filters in one group get their messages although they run out of time', async (t) => {
  await using world = await backlog();
  const others = { filter: { kind: 'sql', expression: "text LIKE '%a%'" }, clientId: 'c2' } as const;
  const first = bodies(await take(world, { filter }));
  const rest = await batches(world, others);
  t.deepEqual([...first, ...(await batches(world, { filter })).flat()], wanted);
  t.deepEqual(
    rest.flat(),
    ids.filter((id) => !wanted.includes(id)),
  );
});

test('a long poll ends at its deadline although its filter has more to scan', async (t) => {
  await using world = await backlog();
  const none = { kind: 'sql', expression: expression.replace('z', 'q') } as const;
  const outcomes = start(world, receiveRequest({ filter: none, pollMs: 1000 }));
  for (let turn = 0; turn < 3; turn++) {
    const batch = world.propose();
    if (batch !== undefined) world.applyTo(batch.index);
    await new Promise((resolve) => setImmediate(resolve));
  }
  world.nowMs += 1000;
  await world.settle();
  t.deepEqual(outcomes, [{ kind: 'done', value: [] }]);
  const next = world.store.state.topics.get(plain.name)?.progress('workers', 0)?.next ?? 0;
  t.true(next > 0 && next < count, `the group is at ${next}`);
});

test('a cheap selector does not wait for the slow searches in its queue', async (t) => {
  await using world = await backlog();
  const slow = (i: number): string => `${expression.replace('z', 'q')} OR n = ${i}`;
  const outcomes = [0, 1].map((i) => start(world, selecting(slow(i), { clientId: `s${i}` })));
  const cheap = start(world, selecting("text = 'z'", { batchSize: 1 }));
  for (let turn = 0; turn < 150 && cheap.length === 0; turn++) {
    const batch = world.propose();
    if (batch !== undefined) world.applyTo(batch.index);
    await new Promise((resolve) => setImmediate(resolve));
  }
  t.deepEqual([cheap.length, outcomes.flat()], [1, []]);
  await world.settle();
});

test('a pull and a read that run out of time return the position at which they continue', async (t) => {
  await using world = await backlog();
  const pulls: PullResult[] = [];
  for (let offset = 0; offset < count; offset = pulls.at(-1)?.next ?? count)
    pulls.push(await pull(world, { offset, filter }));
  t.deepEqual(bodies(pulls.flatMap(({ records }) => records)), wanted);
  const reads: ReadMessagesResult[] = [];
  const request = { topic: plain.name, filter, maxMessages: 100, maxBytes: 1 << 20, pollMs: 0 };
  for (
    let queueOffset = 0;
    queueOffset < count;
    queueOffset = reads.at(-1)?.positions[0]?.queueOffset ?? count
  ) {
    const positions = [{ queueId: 0, queueOffset }];
    reads.push(await lookedUp((reply) => world.leader.messageReads.read({ ...request, positions }, reply)));
  }
  t.deepEqual(
    reads.flatMap(({ records }) => records.map(bodyOf)),
    wanted,
  );
  t.true(pulls.length > 1 && reads.length > 1);
});

for (const key of ['', 'k'])
  for (const order of ['oldest', 'newest'] as const)
    test(`a search ${key === '' ? 'of a topic' : 'by key'}, ${order} first, resumes its filter`, async (t) => {
      await using world = await backlog();
      const scan = { ...anything, key, order, sql: expression, text: '' };
      const found: string[] = [];
      for (let from: ScannedRecords['next'] = logStart; from !== undefined;) {
        const place = { from, since: logStart };
        const page: ScannedRecords = await lookedUp((reply) => world.leader.search.scan(scan, place, reply));
        found.push(...bodies(page.found));
        from = page.next;
      }
      t.deepEqual(found, order === 'oldest' ? wanted : wanted.toReversed());
      t.true(world.store.filterLoad.deferred > 0);
    });

test('a read that is cancelled while its filter waits returns every match that it has passed', async (t) => {
  await using world = await backlog();
  const positions = [{ queueId: 0, queueOffset: 3 }];
  const request = { topic: plain.name, filter, positions, maxMessages: 100, maxBytes: 1 << 20, pollMs: 1000 };
  const results: ReadMessagesResult[] = [];
  const cancel = world.leader.messageReads.read(request, (outcome) => void results.push(valueOf(outcome)));
  while (world.store.filterLoad.deferred < 2) await new Promise((next) => setImmediate(next));
  cancel();
  await world.settle();
  t.deepEqual(
    results.map((result) => [result.records.map(bodyOf), result.positions]),
    [[['3'], [{ queueId: 0, queueOffset: 4 }]]],
  );
});

test('a redrive whose filters run out of time ends its batch early, and continues there', async (t) => {
  await using world = await backlog();
  const all = { filter: { kind: 'sql', expression: `${expression} OR text = 'a'` } } as const;
  for (let got: readonly Delivery[]; (got = await take(world, all)).length > 0;)
    for (const { handle } of got)
      await world.value((reply) => world.leader.deadLetters.giveUp({ ...keys, handle, attempts: 0 }, reply));
  const request = { topic: '%DLQ%workers', queueId: 0, until: count, max: 64, to: '', dryRun: false };
  const results: RedriveResult[] = [];
  for (let from = 0; from < count; from = results.at(-1)?.next ?? count)
    results.push(await world.value((reply) => world.leader.redrives.redrive({ ...request, from }, reply)));
  t.true(results.length > 1);
  t.deepEqual((await batches(world, all)).flat(), ids);
});

test('a follower interrupts an expensive filter, skips nothing, and reports it in the metrics', async (t) => {
  await using world = await open();
  const specs = ids.map((id) => {
    const text = 'a'.repeat(16_000) + (wanted.includes(id) ? 'w19.' : '');
    return { id, properties: { text } };
  });
  await world.value((reply) => world.leader.sends.send(sendGroup(...specs), reply));
  const terms = Array.from({ length: 20 }, (_, i) => `text CONTAINS 'w${i}.'`);
  const { matcher } = compileFilter({ kind: 'sql', expression: terms.join(' OR ') });
  const fromFollower = followerPull(world, systemClock, () => true);
  const pulls: PullResult[] = [];
  for (let offset = 0; offset < count; offset = pulls.at(-1)?.next ?? count) {
    const result = await fromFollower(pullRequest({ offset }), matcher);
    assert(result !== undefined, 'the follower left the pull to the leader');
    pulls.push(result);
  }
  t.deepEqual(bodies(pulls.flatMap(({ records }) => records)), wanted);
  t.true(pulls.length > 1);

  const metrics = new Metrics();
  const replica = { store: world.store, leader: undefined, usage: undefined };
  observeUsage(metrics, { replica, clock: systemClock, maxSeries: 10 });
  const lines = (await metrics.render()).split('\n');
  const { deferred } = world.store.filterLoad;
  t.true(deferred > 0 && deferred < count);
  t.deepEqual(
    lines.filter((line) => line.startsWith('flotilla_filter_')),
    [
      `flotilla_filter_evaluations_expensive_total ${count}`,
      `flotilla_filter_evaluations_deferred_total ${deferred}`,
    ],
  );
});
