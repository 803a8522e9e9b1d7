import test from 'ava';
import { unversioned } from '../../src/store/settings/version.ts';
import type { Outcome } from '../../src/errors/outcome.ts';
import { send as sendOperation } from '../../src/gateway/operations/send.ts';
import { encodeCommand } from '../../src/store/commands/commands.ts';
import { commandWork } from '../../src/store/leader/command-work.ts';
import { frozen } from '../../src/store/leader/relocation-gate.ts';
import { Refusals } from '../../src/metrics/refusals.ts';
import { toIndex } from '../../src/raft/core/types.ts';
import type { Reply, SendRequest, SendResult } from '../../src/store/api.ts';
import { expired, noTopic, writeQueueFull } from '../../src/store/leader/refusals.ts';
import { SendBacklog, timingOf, type QueuedSend } from '../../src/store/leader/send-backlog.ts';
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

test('a former leader refuses its backlog', async (t) => {
  await using world = await worldWithMessage();
  const [, held] = ['a', 'b'].map((id) => send(world, id));
  startBacklog(world);
  world.leader.resign();
  t.like(held?.[0], { code: 'NOT_LEADER' });
});

test('shedding does not visit the sends that stay', (t) => {
  const backlog = new SendBacklog<QueuedSend>();
  const share = { held: 0 };
  let visits = 0;
  for (let n = 0; n < 1000; n++) {
    const timing = timingOf(
      { timeoutMs: n === 500 ? 100 : 9000, holdMs: n < 600 ? undefined : 9000 },
      n < 3 ? 0 : 900,
    );
    backlog.add(
      {
        bytes: n,
        share,
        get timing() {
          visits += 1;
          return timing;
        },
      },
      0,
    );
  }
  visits = 0;
  t.deepEqual(
    backlog.shed(1000, 10).map(({ bytes }) => bytes),
    [500, 0, 1, 2],
  );
  t.true(visits < 10);
  t.like(backlog, { size: 996 });
  t.is(backlog.peek()?.bytes, 3);
});

/** Queues 20 sends that only a fence can shed, and moves them to the backlog. */
function patientBacklog(world: World): Outcome<SendResult>[][] {
  const sends = Array.from({ length: 20 }, (_, n) => send(world, `m${n}`, { timeoutMs: undefined }));
  startBacklog(world);
  return sends;
}

/** Lets 100 ms pass, and commits an entry with one request. */
async function commitSlowly(world: World): Promise<void> {
  await new Promise(setImmediate);
  world.nowMs += 100;
  world.leader.tick();
  const entry = world.propose(1);
  if (entry !== undefined) world.applyTo(entry.index);
}

const readOnly = { name: 'g0', deleted: false, mode: 'read-only', stamp: unversioned } as const;
const user = { user: 'ann', administrator: false, enabled: true };
const restrictions: Record<string, (world: World, reply: Reply<unknown>) => void> = {
  'read-only mode': ({ leader }, reply) => leader.brokerGroups.setMode(readOnly, reply),
  'read-only mode from another broker group': ({ leader }, reply) =>
    leader.brokerGroups.setMode({ ...readOnly, stamp: { ms: 1, brokerGroup: 'g1' } }, reply),
  'a read-only topic': ({ leader }, reply) =>
    leader.topicUpdates.update({ name: plain.name, permission: 'READ' }, reply),
  'the deletion of a user': ({ leader }, reply) =>
    leader.access.change({ kind: 'deleteUser', user: 'ann' }, reply),
};

for (const [name, restrict] of Object.entries(restrictions))
  test(`S161: no waiting send is stored after ${name} has been confirmed, even to a retry`, async (t) => {
    await using world = await worldWithMessage();
    await world.value((reply) =>
      world.leader.access.change({ kind: 'setUser', sealedSecret: Buffer.alloc(40), ...user }, reply),
    );
    const sends = patientBacklog(world);
    const unfinished: number[] = [];
    const confirm: Reply<unknown> = ({ kind }) => {
      t.is(kind, 'done');
      unfinished.push(sends.filter(({ length }) => length === 0).length);
    };
    restrict(world, confirm);
    for (let n = 0; n < 3; n++) await commitSlowly(world);
    restrict(world, confirm);
    for (let n = 0; n < 9; n++) await commitSlowly(world);
    t.deepEqual(unfinished, [0, 0]);
    t.deepEqual(sends.at(-1), [writeQueueFull(plain.name)]);
    t.is(world.leader.pendingBytes + world.leader.waitingBytes, 0);
  });

test('a new user and a permission that allows sends shed nothing', async (t) => {
  await using world = await worldWithMessage();
  const sends = patientBacklog(world);
  const { access, topicUpdates } = world.leader;
  world.issue((reply) => access.change({ kind: 'setUser', sealedSecret: Buffer.alloc(40), ...user }, reply));
  world.issue((reply) => topicUpdates.update({ name: plain.name, permission: 'READ_WRITE' }, reply));
  for (let n = 0; n < 10; n++) await commitSlowly(world);
  t.false(sends.flat().some(({ kind }) => kind !== 'done'));
});

test('a restriction of one topic sheds nothing of another, and an election makes its outcome unknown', async (t) => {
  await using world = await worldWithMessage();
  await world.value((reply) => world.leader.topics.create({ ...plain, name: 'other' }, reply));
  const sends = patientBacklog(world);
  const restrict = (name: string) =>
    world.issue((reply) => world.leader.topicUpdates.update({ name, permission: 'READ' }, reply)).outcomes;
  const other = restrict('other');
  for (let n = 0; n < 10; n++) await commitSlowly(world);
  t.like(other, [{ kind: 'done' }]);
  t.deepEqual(sends.at(-1), []);
  const own = restrict(plain.name);
  for (let n = 0; n < 3; n++) await commitSlowly(world);
  world.leader.resign();
  t.like(own, [{ kind: 'unknown' }]);
});

test('a waiting send does not reach a recreated topic, even if it enters the backlog after the deletion', async (t) => {
  await using world = await worldWithMessage();
  world.issue((reply) => world.leader.topics.delete(plain.name, reply));
  const deletion = world.propose();
  world.issue((reply) => world.leader.topics.create({ ...plain, name: 'other' }, reply));
  const large = sendGroup({ id: 'a', body: 'x'.repeat(5000) });
  const held = send(world, 'a', large);
  world.applyTo(deletion?.index ?? toIndex(0));
  world.issue((reply) => world.leader.topics.create(plain, reply));
  world.nowMs += 200;
  world.applyTo(world.propose(2000)?.index ?? toIndex(0));
  t.true(world.store.state.topics.live.has(plain.name));
  await world.settle();
  t.deepEqual(held, [noTopic(plain.name)]);
});

test('a topic that is frozen for a move stores none of its backlog, and the gateway retries those sends', async (t) => {
  await using world = await worldWithMessage();
  const sends = ['a', 'b', 'c'].map(
    (id) => world.issue((reply) => world.leader.run(sendOperation, sendGroup({ id }), reply)).outcomes,
  );
  startBacklog(world);
  const freeze = encodeCommand({ kind: 'freezeTopic', topic: plain.name, target: 'g1', attempt: 'x' });
  const work = commandWork({
    bytes: 1,
    encode: () => freeze,
    applied: () => undefined,
    failed: () => t.fail(),
  });
  world.leader.sends.context.workQueue.submit(work);
  startBacklog(world);
  await world.settle();
  t.deepEqual(sends.slice(1), [[frozen], [frozen]]);
});

test('retention and restores overtake the backlog, and are never shed', async (t) => {
  await using world = await worldWithMessage();
  const sends = patientBacklog(world);
  const requests = [
    world.issue((reply) => world.leader.beginSegment(reply)),
    world.issue((reply) => world.leader.restores.settle(reply)),
  ];
  world.nowMs += 60_000;
  for (let n = 0; n < 3; n++) await commitSlowly(world);
  t.like(requests, [{ outcomes: [{ kind: 'done' }] }, { outcomes: [{ kind: 'done' }] }]);
  t.deepEqual(sends.at(-1), []);
});
