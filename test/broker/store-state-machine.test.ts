import test, { type ExecutionContext } from 'ava';
import { StoreStateMachine } from '../../src/broker/replica/store-state-machine.ts';
import { assert } from '../../src/errors/flotilla-error.ts';
import type { Outcome } from '../../src/errors/outcome.ts';
import { dataFormats } from '../../src/model/data-formats.ts';
import { toTerm, type Role } from '../../src/raft/core/types.ts';
import type { BatchDraft } from '../../src/raft/driver/raft-log.ts';
import { encodeCommand } from '../../src/store/commands/commands.ts';
import type { OpenStateDb } from '../../src/store/checkpoint/state-db.ts';
import { Store } from '../../src/store/store.ts';
import { FakeQueues } from '../store/fake-queues.ts';
import { FakeLog } from '../store/fake-log.ts';
import { nothingListed, plain, oneSegment } from '../store/support.ts';
import { FakeClock } from '../support/fake-clock.ts';
import type { TopicConfig } from '../../src/model/topics.ts';
import { fakeHost } from '../store/fake-host.ts';
import { noReconcilers } from '../../chaos/sim/world/no-reconcilers.ts';

const emptyDb: OpenStateDb = async () => ({
  get: async () => undefined,
  entries: async function* () {},
  write: async () => undefined,
  [Symbol.asyncDispose]: async () => undefined,
});

/** A group state whose Raft node and log are simulated by the test. */
class Harness {
  readonly clock = new FakeClock();
  readonly log: FakeLog;
  readonly state: StoreStateMachine;
  /** True for each start of a term, and false for each end. */
  readonly leading: boolean[] = [];
  /** How long the previous leader led after its last entry, in ms, as reported to each session. */
  readonly ledFor: number[] = [];
  #wroteMs = 0;

  private constructor(log: FakeLog, store: Store) {
    this.log = log;
    this.state = new StoreStateMachine(store, {
      clock: this.clock,
      electionTimeoutMs: 1_000,
      host: fakeHost,
      format: () => dataFormats.newest,
      index: nothingListed,
      disk: () => ({ level: 'none', oldestEnd: 0 }),
      confirm: (reply) => reply(true),
      createReconcilers: () => noReconcilers,
      onLeading: (_leader, signal) => {
        this.leading.push(true);
        signal.addEventListener('abort', () => this.leading.push(false));
      },
    });
  }

  static async open(t: ExecutionContext): Promise<Harness> {
    const log = new FakeLog();
    const queues = new FakeQueues();
    const store = await Store.open({
      dir: '/unused',
      openDb: emptyDb,
      groupName: 'g',
      log,
      queues,
      ...oneSegment('/unused'),
    });
    const lead = store.lead.bind(store);
    store.lead = (options) => {
      harness.ledFor.push(options.ledUntilMs - harness.#wroteMs);
      return lead(options);
    };
    const harness = new Harness(log, store);
    t.teardown(async () => {
      harness.state.close();
      await store[Symbol.asyncDispose]();
    });
    return harness;
  }

  soft(role: Role, term: number, leader?: string): void {
    this.state.softChanged({ role, term: toTerm(term), leader, removed: false });
  }
  /** Appends and applies the first entry of a term. */
  startTerm(term: number): void {
    this.#append([], term);
  }
  /** Applies an entry of another leader. */
  write(term: number): void {
    this.#wroteMs = this.clock.wallMs();
    this.#append([encodeCommand({ kind: 'createTopic', config: plain })], term);
  }
  #append(parts: Buffer[], term: number): void {
    const bytes = parts.reduce((sum, { length }) => sum + length, 0);
    const draft = { parts, recordCount: parts.length, bytes, storeTimestampMs: this.clock.wallMs() };
    this.state.apply([this.log.append(draft, term)]);
  }
  lead(term: number): void {
    this.soft('leader', term);
    this.startTerm(term);
  }
  /** Requests a topic. The resulting draft waits for the log. */
  request(): { draft: BatchDraft; outcomes: Outcome<TopicConfig>[] } {
    const outcomes: Outcome<TopicConfig>[] = [];
    const { leader } = this.state;
    assert(leader !== undefined, 'there is no leader');
    leader.topics.create(plain, (outcome) => outcomes.push(outcome));
    const draft = this.state.gather(1 << 20);
    assert(draft !== undefined, 'no batch was accumulated');
    return { draft, outcomes };
  }
}

test('a session begins when the start of its own term is applied, not before', async (t) => {
  const harness = await Harness.open(t);
  harness.startTerm(1);
  t.is(harness.state.leader, undefined, "another leader's term");
  harness.soft('leader', 3);
  t.is(harness.state.leader, undefined, 'R20 entries of earlier terms may still be missing');
  t.is(harness.state.gather(1 << 20), undefined);
  harness.startTerm(2);
  t.is(harness.state.leader, undefined, 'the start of an earlier term');
  harness.startTerm(3);
  t.truthy(harness.state.leader);
  t.deepEqual(harness.leading, [true]);
});

test('a session learns when the previous leader was last active, in log time', async (t) => {
  const harness = await Harness.open(t);
  harness.write(1);
  harness.clock.advance(60_000);
  harness.lead(2);
  harness.soft('follower', 3, 'b');
  harness.write(3);
  // This broker's clock says nothing about the other broker's clock.
  harness.clock.set(3_600_000);
  harness.clock.advance(60_000);
  harness.soft('follower', 3);
  harness.clock.advance(500);
  harness.lead(4);
  harness.soft('follower', 5, 'b');
  harness.write(5);
  harness.clock.advance(1_000);
  harness.lead(6);
  harness.clock.advance(10_000);
  // The previous leader only started its term.
  harness.lead(7);
  t.deepEqual(harness.ledFor, [0, 60_000 - 2 * 1_000, 0, 0], 'its end was noticed late');
});

test('a time jump is reported to the session, so that clients have time to send a heartbeat', async (t) => {
  const harness = await Harness.open(t);
  harness.lead(1);
  const { leader } = harness.state;
  assert(leader !== undefined, 'there is no leader');
  const jumps: number[][] = [];
  leader.clockJumped = (...jump) => jumps.push(jump);
  harness.clock.set(3_600_000);
  leader.tick();
  t.deepEqual(jumps, [[harness.clock.wallMs(), 3_600_000]]);
});

test('a proposal completes when its own entry is applied, with the time of the clock', async (t) => {
  const harness = await Harness.open(t);
  harness.lead(1);
  harness.clock.advance(1234);
  const { draft, outcomes } = harness.request();
  t.is(draft.storeTimestampMs, harness.clock.wallMs());
  const batch = harness.log.append(draft, 1);
  harness.state.proposed(draft, batch.index);
  t.deepEqual(outcomes, []);
  harness.state.apply([batch]);
  t.deepEqual(
    outcomes.map(({ kind }) => kind),
    ['done'],
  );
});

test('I12 an entry of another leader at the same index never completes a proposal', async (t) => {
  const harness = await Harness.open(t);
  harness.lead(1);
  const { draft, outcomes } = harness.request();
  const index = harness.log.last + 1;
  // What the other leader wrote is applied before this node has learned of its term.
  const other = harness.log.append(
    { parts: [], recordCount: 0, bytes: 0, storeTimestampMs: harness.clock.wallMs() },
    2,
  );
  t.is(Number(other.index), index);
  harness.state.proposed(draft, other.index);
  harness.state.apply([other]);
  t.deepEqual(
    outcomes.map(({ kind }) => kind),
    ['unknown'],
  );
  t.is(harness.state.leader, undefined);
  t.deepEqual(harness.leading, [true, false]);
});

test('a change of role or term ends the session, and an unchanged status does not', async (t) => {
  for (const [role, term] of [
    ['follower', 1],
    ['follower', 2],
    ['leader', 2],
  ] as const) {
    const harness = await Harness.open(t);
    harness.lead(1);
    const { draft, outcomes } = harness.request();
    harness.state.proposed(draft, harness.log.append(draft, 1).index);
    harness.soft('leader', 1);
    t.deepEqual(harness.leading, [true]);
    t.deepEqual(outcomes, []);
    harness.soft(role, term);
    t.deepEqual(harness.leading, [true, false], `${role} in term ${term}`);
    t.deepEqual(
      outcomes.map(({ kind }) => kind),
      ['unknown'],
    );
  }
});

test('a refusal by the core reaches the client with a code that says where to retry', async (t) => {
  for (const [reason, code] of [
    ['notLeader', 'NOT_LEADER'],
    ['transferring', 'NOT_LEADER'],
    ['overloaded', 'OVERLOADED'],
    ['poisoned', 'STORAGE_FAILED'],
  ] as const) {
    const harness = await Harness.open(t);
    harness.lead(1);
    const { draft, outcomes } = harness.request();
    harness.state.refused(draft, reason);
    t.like(outcomes, [{ kind: 'refused', code }], reason);
    t.is(outcomes.length, 1);
  }
});
