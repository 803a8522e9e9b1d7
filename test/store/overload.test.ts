import test from 'ava';
import type { Outcome } from '../../src/errors/outcome.ts';
import { Refusals } from '../../src/metrics/refusals.ts';
import { toIndex } from '../../src/raft/core/types.ts';
import type { SendRequest, SendResult } from '../../src/store/api.ts';
import { expired, noTopic, writeQueueFull } from '../../src/store/leader/refusals.ts';
import { timingOf } from '../../src/store/leader/send-backlog.ts';
import { WorkQueue, type Work } from '../../src/store/leader/work-queue.ts';
import { plain, sendGroup, World } from './support.ts';

const MiB = 1 << 20;
const stepMs = 10;

interface Source {
  readonly perSecond: number;
  readonly bytes: number;
  /** Absent for requests other than sends. */
  readonly timeoutMs?: number;
  readonly holdMs?: number;
}

/** Offers requests to the work queue at a fixed rate, and records their outcomes. */
class Load {
  readonly latencies: number[] = [];
  /** The sequence numbers of the requests, in log order. */
  readonly order: number[] = [];
  failures = 0;
  slowestFailureMs = 0;
  readonly #source: Source;
  readonly share: { held: number };
  #offered = 0;

  constructor(source: Source, share = { held: 0 }) {
    this.share = share;
    this.#source = source;
  }

  offer(queue: WorkQueue, nowMs: () => number): void {
    const { perSecond, bytes, timeoutMs, holdMs } = this.#source;
    const arrivedMs = nowMs();
    while (this.#offered < (perSecond * arrivedMs) / 1000) {
      const sequence = (this.#offered += 1);
      const work: Work = {
        bytes,
        emit: (draft) => {
          draft.bytes += bytes;
          draft.recordCount += 1;
          this.order.push(sequence);
          return true;
        },
        applied: () => this.latencies.push(nowMs() - arrivedMs),
        failed: () => {
          this.failures += 1;
          this.slowestFailureMs = Math.max(this.slowestFailureMs, nowMs() - arrivedMs);
        },
      };
      const timing = timingOf({ timeoutMs, holdMs }, arrivedMs);
      queue.submit(timeoutMs === undefined ? work : { ...work, timing, share: this.share });
    }
  }
}

/** Offers the loads for 10 s to a log with two entries in flight. Returns how long the queue then needed to drain. */
function simulate(loads: readonly Load[], writeMs: (bytes: number) => number): number {
  let nowMs = 0;
  const clock = (): number => nowMs;
  const queue = new WorkQueue({
    onClosing: () => [],
    groupName: 'g0',
    maxPendingBytes: 64 * MiB,
    format: () => 9,
    clock,
    elapsedMs: clock,
    time: { storeMs: (ms) => ms, correction: () => undefined },
    refusals: new Refusals(),
    host: { onWork: () => undefined },
  });
  const commitsAtMs: number[] = [];
  let applied = 0;
  for (; nowMs < 10_000 || queue.pendingBytes > 0; nowMs += stepMs) {
    if (nowMs < 10_000) for (const load of loads) load.offer(queue, clock);
    while ((commitsAtMs[applied] ?? Infinity) <= nowMs) queue.applied(toIndex((applied += 1)));
    const draft = commitsAtMs.length - applied < 2 ? queue.gather(MiB) : undefined;
    if (draft !== undefined) {
      commitsAtMs.push(Math.max(nowMs, commitsAtMs.at(-1) ?? 0) + writeMs(draft.bytes));
      queue.proposed(draft, toIndex(commitsAtMs.length));
    }
    if (nowMs % 50 === 0) queue.shed();
  }
  return nowMs - 10_000;
}

/** A disk that writes 20 messages of 100,000 bytes per second. */
const narrowDisk = (bytes: number): number => bytes / 2000;
const heavy = { perSecond: 100, bytes: 100_000, timeoutMs: 2500 };

test('at five times the capacity, only the heavy topic is shed, and the queue drains at once', (t) => {
  const busy = new Load(heavy);
  const quiet = new Load({ perSecond: 10, bytes: 1000, timeoutMs: 2500 });
  const acks = new Load({ perSecond: 100, bytes: 50 });
  t.true(simulate([busy, quiet, acks], narrowDisk) < 1500);
  t.is(quiet.failures + acks.failures, 0);
  t.true(Math.max(...quiet.latencies, ...acks.latencies) < 1000);
  t.true(busy.latencies.filter((ms) => ms < heavy.timeoutMs).length > 180);
  t.deepEqual(
    busy.order,
    busy.order.toSorted((a, b) => a - b),
  );
});

for (const syncMs of [800, 2000])
  test(`syncs of ${syncMs} ms shed nothing`, (t) => {
    const load = new Load({ perSecond: 30, bytes: 10_000, timeoutMs: 10_000 });
    simulate([load], () => syncMs);
    t.is(load.failures, 0);
  });

test('a sync that hangs for 3 s sheds nothing', (t) => {
  const load = new Load({ perSecond: 50, bytes: 100_000, timeoutMs: 10_000 });
  let writes = 0;
  simulate([load], () => ((writes += 1) === 50 ? 3000 : stepMs));
  t.is(load.failures, 0);
});

test('one stall at the start of an overload does not make the later sends late', (t) => {
  const busy = new Load({ perSecond: 210, bytes: 10_000, timeoutMs: 2500 });
  let writes = 0;
  simulate([busy], (bytes) => bytes / 420 + ((writes += 1) === 2 ? 800 : 0));
  t.true(busy.latencies.filter((ms) => ms < 2500).length > 0.8 * busy.latencies.length);
});

test('patient sends wait instead of being shed', (t) => {
  const patient = new Load({ ...heavy, perSecond: 30, timeoutMs: 10_000, holdMs: 10_000 });
  simulate([patient], narrowDisk);
  t.is(patient.failures, 0);
});

test('patient sends that exceed the capacity are refused early enough for the others to succeed', (t) => {
  const patient = new Load({ ...heavy, holdMs: heavy.timeoutMs });
  simulate([patient], narrowDisk);
  t.true(patient.latencies.filter((ms) => ms <= heavy.timeoutMs).length > 180);
});

test('a patient send is refused before its attempt times out, even behind sends that wait for longer', (t) => {
  const retries = new Load({ ...heavy, perSecond: 30, timeoutMs: 10_000, holdMs: 10_000 });
  const first = new Load({ ...heavy, perSecond: 5, timeoutMs: 10_000, holdMs: 2000 }, retries.share);
  simulate([retries, first], narrowDisk);
  t.is(retries.failures, 0);
  t.true(first.failures > 0);
  t.true(Math.max(first.slowestFailureMs, ...first.latencies) < 2000);
});

test('requests that fill every entry do not starve the sends', (t) => {
  const sends = new Load({ ...heavy, perSecond: 40, timeoutMs: Infinity });
  const steps = new Load({ perSecond: 3, bytes: MiB });
  simulate([sends, steps], narrowDisk);
  t.is(steps.failures, 0);
  t.true(Math.min(...sends.latencies.slice(20, 40)) < 5000);
});

function send(world: World, id: string, more: Partial<SendRequest> = {}): Outcome<SendResult>[] {
  const request = { ...sendGroup({ id }), timeoutMs: 2500, ...more };
  return world.issue<SendResult>((reply) => world.leader.sends.send(request, reply)).outcomes;
}

async function worldWithMessage(...options: Parameters<typeof World.open>): Promise<World> {
  const world = await World.open(...options);
  await world.value((reply) => world.leader.topics.create(plain, reply));
  send(world, 'stored');
  await world.settle();
  return world;
}

/** Commits one waiting send, which moves the others to the backlog. */
function startBacklog(world: World): void {
  world.nowMs += 200;
  world.applyTo(world.propose(1)?.index ?? toIndex(0));
}

test('an expired send is dropped, unless it is a duplicate or has no timeout', async (t) => {
  await using world = await worldWithMessage();
  const sends = [
    send(world, 'late'),
    send(world, 'stored'),
    send(world, 'one-way', { timeoutMs: undefined }),
  ];
  world.nowMs += 2501;
  await world.settle();
  t.deepEqual(sends[0], [expired]);
  t.deepEqual(
    sends.map(([outcome]) => outcome?.kind),
    ['refused', 'done', 'done'],
  );
  t.is(world.store.refusals.of('expired'), 1);
});

test('a retry whose original was stored while it waited is not shed', async (t) => {
  await using world = await worldWithMessage();
  const sends = ['a', 'b', 'b', 'c', 'd'].map((id) => send(world, id));
  startBacklog(world);
  startBacklog(world);
  world.nowMs += 400;
  world.leader.tick();
  await world.settle();
  t.deepEqual(sends[2], sends[1]);
  t.deepEqual(sends[3], [writeQueueFull(plain.name)]);
  t.is(sends[4]?.[0]?.kind, 'done');
  t.is(world.store.refusals.of('overload'), 1);
  t.is(world.leader.pendingBytes + world.leader.waitingBytes, 0);
});

test('a full work queue does not refuse a duplicate', async (t) => {
  await using world = await worldWithMessage({ maxPendingBytes: 1 });
  send(world, 'in flight');
  world.propose();
  t.deepEqual(
    ['stored', 'in flight', 'new'].map((id) => send(world, id)[0]?.kind),
    ['done', 'unknown', 'refused'],
  );
});

test('the backlog of a deleted topic fails, and that of a former leader is refused', async (t) => {
  await using world = await worldWithMessage();
  const [, held] = ['a', 'b'].map((id) => send(world, id));
  startBacklog(world);
  world.leader.sends.forget(plain.name);
  t.deepEqual(held, [noTopic(plain.name)]);
  const [, other] = ['c', 'd'].map((id) => send(world, id));
  startBacklog(world);
  world.leader.resign();
  t.like(other?.[0], { code: 'NOT_LEADER' });
});
