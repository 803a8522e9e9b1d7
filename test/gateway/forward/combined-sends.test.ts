import { deepStrictEqual } from 'node:assert';
import test, { type ExecutionContext } from 'ava';
import { DecodeError, Reader, Writer } from '../../../src/bytes/bytes.ts';
import { assert } from '../../../src/errors/flotilla-error.ts';
import type { Outcome } from '../../../src/errors/outcome.ts';
import {
  combinedSendsCode,
  readCombined,
  writeCombined,
} from '../../../src/gateway/forward/combined-sends.ts';
import { readEntries } from '../../../src/gateway/forward/frames.ts';
import { ForwardLink } from '../../../src/gateway/forward/link.ts';
import type { Router } from '../../../src/gateway/forward/router.ts';
import { defaultForwardLimits as limits } from '../../../src/gateway/forward/service-deps.ts';
import { ForwardSession } from '../../../src/gateway/forward/session.ts';
import type { Channel } from '../../../src/gateway/forward/streams.ts';
import { operationsByCode } from '../../../src/gateway/operations/by-code.ts';
import { sendToQueue } from '../../../src/gateway/operations/classic-queues.ts';
import { changePrefixQuota } from '../../../src/gateway/operations/prefix-quotas.ts';
import { send } from '../../../src/gateway/operations/send.ts';
import { createTopic, deleteTopic, updateTopic } from '../../../src/gateway/operations/topics.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import { messageType } from '../../../src/model/message/fields.ts';
import { messageRecord } from '../../../src/model/message/message-record.ts';
import type { TopicConfig } from '../../../src/model/topics.ts';
import type { SendResult } from '../../../src/store/api.ts';
import type { StoreOptions } from '../../../src/store/store.ts';
import { plain, sendGroup, World } from '../../store/support.ts';
import { FakeClock } from '../../support/fake-clock.ts';
import * as fc from '../../support/fast-check.ts';
import { record } from './fake-leader.ts';
import { FakeView, groupInfo } from './harness.ts';

/** A real leader behind a stream without a network. */
class Remote implements Channel, AsyncDisposable {
  readonly clock = new FakeClock();
  readonly world: World;
  /** The code of each entry that the leader has received. */
  readonly codes: number[] = [];
  format: number = dataFormats.newest;

  constructor(world: World) {
    this.world = world;
  }

  static async open(topics: readonly TopicConfig[], options: Partial<StoreOptions> = {}): Promise<Remote> {
    const world = await World.open(options);
    for (const topic of topics) await world.value((reply) => world.leader.run(createTopic, topic, reply));
    return new Remote(world);
  }

  readonly open: Channel['open'] = (events) => {
    const { clock, world } = this;
    const write = (frame: Buffer): boolean => {
      events.frame(frame);
      return true;
    };
    const session = new ForwardSession(
      { write, pause: () => undefined, resume: () => undefined, refuse: (reason) => assert(false, reason) },
      {
        clock,
        limits,
        groupName: 'g0',
        localLeader: () => world.leader,
        leaderHint: () => ({ leader: 'a', term: 1 }),
        stats: { streams: 0, requests: 0, overloaded: 0, malformed: 0 },
      },
    );
    clock.soon(() => events.opened(this.format));
    return {
      write: (frame) => {
        readEntries(frame, (_group, { code }) => void this.codes.push(code));
        session.frame(frame);
        return true;
      },
      cancel: () => session.ended(),
    };
  };

  readonly close = (): void => undefined;

  router(t: ExecutionContext): Router {
    const brokers = [{ name: 'a', clientAddress: 'a:1', peerAddress: 'a:2', live: true }];
    const view = new FakeView([
      { ...groupInfo([], undefined, { topics: [plain.name] }), leader: 'a', brokers },
    ]);
    const router = view.router({ platform: { clock: this.clock, dial: () => this } });
    t.teardown(() => router[Symbol.asyncDispose]());
    return router;
  }

  /** Delivers the requests, commits them, and delivers the responses. */
  async settle(afterMs = 0): Promise<void> {
    this.clock.advance(afterMs);
    await this.world.settle();
    this.clock.advance(0);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.world[Symbol.asyncDispose]();
  }
}

const topics: readonly TopicConfig[] = [
  { ...plain, type: 'MIXED', queues: 3 },
  { ...plain, name: 'ordered', type: 'FIFO' },
  { ...plain, name: 'limited', maxBacklogMessages: 4 },
  { ...plain, name: 'throttled', maxSendRate: 2 },
  { ...plain, name: 'team' },
];

/** Mostly yields undefined, so that many combined sends have nothing special. */
function rarely<T>(value: fc.Arbitrary<T>): fc.Arbitrary<T | undefined> {
  return fc.oneof({ weight: 14, arbitrary: fc.constant(undefined) }, value);
}

const sent = fc.record({
  repeats: rarely(fc.nat(3)),
  timeoutMs: rarely(fc.nat(100)),
  oddity: rarely(fc.constantFrom('batch', 'delayed', 'other topic')),
  queue: fc.option(fc.nat(2), { nil: undefined }),
});
const changes = ['refuse', 'elect', 'quota', 'grow', 'recreate', 'fill disk'] as const;
const turn = fc.record({
  topic: fc.constantFrom('orders', 'orders', ...topics.map(({ name }) => name)),
  isClassic: fc.boolean(),
  sends: fc.array(sent, { minLength: 2, maxLength: 6 }),
  before: rarely(fc.constantFrom(...changes)),
  after: rarely(fc.constantFrom(...changes)),
  waitMs: fc.constantFrom(0, 0, 60, 600),
  entryBytes: fc.constantFrom(undefined, 300, 1 << 20, 1 << 20),
  applies: fc.boolean(),
});
type Turn = typeof turn extends fc.Arbitrary<infer T> ? T : never;

function change(world: World, kind: Turn['before'], name: string): void {
  const ignore = (): void => undefined;
  if (kind === 'refuse') world.refuse();
  if (kind === 'fill disk') world.fillDisk(0);
  if (kind === 'quota') world.leader.run(updateTopic, { name, maxSendRate: 2 }, ignore);
  if (kind === 'grow') world.leader.run(updateTopic, { name, queues: 5 }, ignore);
  if (kind === 'recreate')
    world.leader.run(deleteTopic, name, () => void world.leader.run(createTopic, { ...plain, name }, ignore));
  if (kind !== 'elect') return;
  world.applyTo(world.log.last);
  world.elect();
}

function messagesOf(
  topic: string,
  number: number,
  { repeats = -1, oddity }: Turn['sends'][number],
): ReturnType<typeof sendGroup> {
  const id = `m${number - repeats - 1}`;
  if (oddity === 'other topic') return sendGroup({ id, topic: 'limited' });
  if (oddity === 'batch') return sendGroup({ id, topic }, { id: `${id}+`, topic });
  if (oddity === 'delayed') return sendGroup({ id, topic, type: messageType.DELAY, deliveryMs: 2_000_000 });
  const order = { type: messageType.FIFO, messageGroup: `g${number % 3}` };
  return sendGroup({ id, topic, ...(topic === 'ordered' && order) });
}

/** Returns all that clients and operators can observe. Without `combines`, each send gets its own frame. */
async function play(turns: readonly Turn[], maxPendingBytes: number, combines: boolean): Promise<object> {
  await using remote = await Remote.open(topics, { maxPendingBytes });
  const { world, clock } = remote;
  const link = new ForwardLink(remote, { group: 'g0', limits, clock });
  await world.value((reply) =>
    world.leader.run(changePrefixQuota, { prefix: 'team', maxSendBytes: 200 }, reply),
  );
  const outcomes: Outcome<unknown>[][] = [];
  for (const { topic, isClassic, sends, before, after, waitMs, entryBytes, applies } of turns) {
    change(world, before, topic);
    for (const each of sends) {
      const own: Outcome<unknown>[] = [];
      const request = { ...messagesOf(topic, outcomes.push(own), each), timeoutMs: each.timeoutMs };
      if (isClassic)
        link.request(sendToQueue, { ...request, queue: each.queue }, (outcome) => own.push(outcome));
      else link.request(send, request, (outcome) => own.push(outcome));
      // Combining may reorder the sends of different topics.
      if (!combines || each.oddity === 'other topic') clock.advance(0);
    }
    clock.advance(0);
    change(world, after, topic);
    world.nowMs += waitMs;
    world.leader.tick();
    if (entryBytes !== undefined) world.propose(entryBytes);
    if (applies) world.applyTo(world.log.last);
  }
  await remote.settle();
  const { traffic, refusals } = world.leader.sends.context;
  const log = world.log.batches.map(({ data, recordCount }) => [recordCount, data.toString('hex')]);
  return { outcomes, log, traffic: traffic.total, refusals, pendingBytes: world.leader.pendingBytes };
}

test('combined sends have the same outcomes and write the same log as separate ones', async (t) => {
  const turns = fc.array(turn, { minLength: 6, maxLength: 16 });
  const property = fc.assert(
    fc.asyncProperty(turns, fc.constantFrom(2000, 1 << 26, 1 << 26), async (plan, maxPendingBytes) => {
      deepStrictEqual(await play(plan, maxPendingBytes, true), await play(plan, maxPendingBytes, false));
    }),
    { numRuns: 30, endOnFailure: true },
  );
  await t.notThrowsAsync(property);
});

const never = new AbortController().signal;

function sendEach(router: Router, ...ids: readonly string[]): Promise<Outcome<SendResult>>[] {
  return ids.map((id) => router.call(send, sendGroup({ id }), { deadlineMs: 5000, signal: never }));
}

function at(queueId: number, queueOffset: number): Outcome<SendResult> {
  return { kind: 'done', value: { queueIds: [queueId], queueOffsets: [queueOffset] } };
}

test('the sends of one turn travel in one entry, rotate among the queues, and detect a duplicate among them', async (t) => {
  await using remote = await Remote.open([plain]);
  const router = remote.router(t);
  const fresh = sendEach(router, 'a', 'b', 'c');
  await remote.settle();
  const repeated = sendEach(router, 'd', 'd', 'a');
  await remote.settle();
  const lone = sendEach(router, 'e');
  await remote.settle();
  t.deepEqual(await Promise.all(fresh), [at(0, 0), at(1, 0), at(0, 1)]);
  t.deepEqual(await Promise.all([...repeated, ...lone]), [at(1, 1), at(1, 1), at(0, 0), at(0, 2)]);
  t.deepEqual(remote.codes, [combinedSendsCode, combinedSendsCode, send.code]);
});

test('a leader of an older version receives ordinary sends', async (t) => {
  await using remote = await Remote.open([plain]);
  remote.format = dataFormats.combinedSends - 1;
  const sends = sendEach(remote.router(t), 'a', 'b');
  await remote.settle();
  t.deepEqual(await Promise.all(sends), [at(0, 0), at(1, 0)]);
  t.deepEqual(remote.codes, [send.code, send.code]);
});

test('a cancellation or a timeout affects only its own send', async (t) => {
  await using remote = await Remote.open([plain]);
  const router = remote.router(t);
  const cancel = new AbortController();
  const sends = [
    router.call(send, sendGroup({ id: 'cancelled' }), { deadlineMs: 5000, signal: cancel.signal }),
    router.call(send, { ...sendGroup({ id: 'late' }), timeoutMs: 10 }, { deadlineMs: 5000, signal: never }),
    ...sendEach(router, 'kept'),
  ];
  cancel.abort();
  remote.clock.advance(50);
  remote.world.nowMs += 100;
  await remote.settle();
  const [cancelled, late, kept] = await Promise.all(sends);
  t.deepEqual([cancelled?.kind, late?.kind, kept], ['unknown', 'refused', at(1, 0)]);
  t.deepEqual(remote.codes, [combinedSendsCode]);
});

test('a send that is withdrawn before the frame is written is left out', async (t) => {
  await using remote = await Remote.open([plain]);
  const link = new ForwardLink(remote, { group: 'g0', limits, clock: remote.clock });
  const outcomes: Outcome<unknown>[] = [];
  const ids = ['a', 'b', 'c'].map((id) =>
    link.request(send, sendGroup({ id }), (outcome) => outcomes.push(outcome)),
  );
  t.true(link.withdraw(ids[0] ?? 0));
  await remote.settle();
  t.deepEqual(outcomes, [at(0, 0), at(1, 0)]);
});

test('after a failover, a retry finds its stored message, and a refusal does not hide an unknown outcome', async (t) => {
  await using remote = await Remote.open([plain]);
  const { world, clock } = remote;
  const router = remote.router(t);
  const failOver = (isStored: boolean): void => {
    clock.advance(0);
    if (isStored) world.propose();
    else world.leader.gather(1 << 20);
    world.leader.resign();
    world.applyTo(world.log.last);
    world.elect();
  };
  const stored = sendEach(router, 'a', 'b');
  failOver(true);
  await remote.settle(100);
  t.deepEqual(await Promise.all(stored), [at(0, 0), at(1, 0)]);

  const doubtful = sendEach(router, 'c', 'd');
  failOver(false);
  world.fillDisk(0);
  const first = sendEach(router, 'e');
  await remote.settle(100);
  const kinds = (await Promise.all([...doubtful, ...first])).map(({ kind }) => kind);
  t.deepEqual(kinds, ['unknown', 'unknown', 'refused']);
});

test('the encoding of combined sends is stable, and must match its records', (t) => {
  const records = record('t', '');
  const members = [{ timeoutMs: 3, holdMs: 2, queue: 0 }, {}].map((fields, id) => ({
    id: id + 1,
    request: { topic: 't', records, count: 1, ...fields },
  }));
  const writer = new Writer();
  writeCombined(writer, sendToQueue, members);
  const bytes = writer.finish();
  t.is(bytes.toString('hex'), `300174020100000002040102000000000000${records.toString('hex').repeat(2)}`);
  t.like(readCombined(new Reader(bytes), 'g0'), {
    ids: [1, 2],
    requests: [
      { timeoutMs: 3, holdMs: 2, queue: 0, records },
      { timeoutMs: undefined, holdMs: undefined, queue: undefined, records },
    ],
  });
  const otherOperation = Buffer.concat([Buffer.of(deleteTopic.code), bytes.subarray(1)]);
  for (const malformed of [
    bytes.subarray(0, -messageRecord.fixedBytes),
    Buffer.concat([bytes, records]),
    otherOperation,
  ])
    t.throws(() => readCombined(new Reader(malformed), 'g0'), { instanceOf: DecodeError });
  t.false(operationsByCode.has(combinedSendsCode));
});
