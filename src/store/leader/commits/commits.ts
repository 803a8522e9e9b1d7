import { done, refused, type Outcome, type Refusal } from '../../../errors/outcome.ts';
import { messageView } from '../../../model/message/message-record.ts';
import { isPack } from '../../../model/message/pack/layout.ts';
import { ownersOf, versionOf } from '../../../model/placement.ts';
import type { AckRequest, CommitRequest, Reply, SendRequest } from '../../api.ts';
import type { QueueRef } from '../../commands/leases.ts';
import type { ReceiptHandle } from '../../consumers/handle.ts';
import { copyRoomBytes } from '../../limits.ts';
import type { TopicState } from '../../topics/topics.ts';
import { fixedWork } from '../command-work.ts';
import { runsOf } from '../leases/ack-runs.ts';
import { deadHandle, isLive } from '../leases/acks.ts';
import { noTopic } from '../refusals.ts';
import { pendingTypeOf } from '../send/dedup.ts';
import { tooLarge } from '../send/send-checks.ts';
import { transact } from './transact.ts';
import type { Transaction, TransactionDeps } from './transaction.ts';

/** Consecutive messages of one queue that were leased together. `handle` belongs to the first message. */
interface LeasedRun {
  readonly ref: QueueRef;
  readonly handle: ReceiptHandle;
  readonly count: number;
}

/** Upper bounds on the size of a command apart from its names and leases, and on the size of one lease in an ack command. */
const commandBytes = 32;
const leaseBytes = 16;

const halfMessage = refused(
  'TOPIC_TYPE_MISMATCH',
  'an atomic commit cannot send messages of type TRANSACTION; send ordinary messages instead',
);

/**
 * Stores messages and acknowledges others in one log entry, provided that all the leases are live. A commit is a step whose
 * conditions are leases instead of connections.
 */
export class CommitProcessor {
  readonly #deps: TransactionDeps;

  constructor(deps: TransactionDeps) {
    this.#deps = deps;
  }

  commit(request: CommitRequest, reply: Reply<null>): void {
    const { context, sends } = this.#deps;
    const bytes = commitBytes(request);
    const problem = tooLarge({ length: bytes }, context.limits.maxEntryBytes - copyRoomBytes);
    if (problem !== undefined) return reply(problem);
    const destination = sends.topic(request.sends[0]?.topic ?? '');
    const share = destination && sends.tail(destination).share;
    let respond = reply;
    const charge = (send: SendRequest): void => {
      sends.chargeQuota(send);
      respond = sends.prefixQuotas.track(sends.prefixQuotas.member(send.topic), send, respond);
    };
    const run = (transaction: Transaction): Outcome<null> => this.#run(transaction, request, charge);
    return transact(this.#deps, { topic: firstTopicOf(request), bytes, share, run }, (outcome) => {
      if (outcome.kind === 'done')
        for (const { topic } of [...request.sends, ...request.acks]) this.#bind(topic);
      const stranded = spansGroups(outcome)
        ? request.acks.find(({ topic }) => context.relocation.isDisplaced(topic))
        : undefined;
      // Binding the topic makes its backlog follow the new messages to their broker group.
      if (stranded !== undefined) this.#bind(stranded.topic);
      const moved = stranded ?? (spansGroups(outcome) ? this.#relocated(request) : undefined);
      respond(moved === undefined ? outcome : moving(moved.topic));
    });
  }

  /** Whether the run's leases are live, and will still exist when the transaction's log entry is applied. */
  isHeld(transaction: Transaction, { ref, handle, count }: LeasedRun): boolean {
    const { state, deleting } = this.#deps.context;
    const progress = state.topics.get(ref.topic)?.progress(ref.group, ref.queueId);
    if (progress === undefined || deleting.hasOffsets(ref.topic, ref.group)) return false;
    const isEnding = transaction.endingLeases(ref);
    for (let offset = handle.offset; offset < handle.offset + count; offset += 1) {
      const lease = progress.leases.get(offset);
      if (lease === undefined || !isLive(lease, handle, transaction.nowMs)) return false;
      if (isEnding(offset, lease.generation)) return false;
    }
    return true;
  }

  #run(
    transaction: Transaction,
    { key, sends, acks }: CommitRequest,
    charge: (send: SendRequest) => void,
  ): Outcome<null> {
    if (transaction.isKnown(key)) return done(null);
    const runs = this.#runsOf(acks);
    if (runs.kind !== 'done') return runs;
    const lost = runs.value.find((run) => !this.isHeld(transaction, run));
    if (lost !== undefined) return leaseLost(lost.ref);
    const settled = [...new Set(runs.value.map(({ ref }) => ref.topic))];
    for (const send of sends) {
      const problem = this.#send(transaction, send, settled);
      if (problem !== undefined) return problem;
    }
    for (const { ref, handle, count } of runs.value) {
      const entries = Array.from({ length: count }, (_, at) => [
        handle.offset + at,
        handle.generation,
      ]).flat();
      transaction.acknowledge({ kind: 'ack', ...ref, entries });
    }
    transaction.remember(key);
    for (const send of sends) charge(send);
    return done(null);
  }

  /** Topics that no commit has used move separately, so their first commit may find them in different broker groups. */
  #relocated({ acks, sends }: CommitRequest): { readonly topic: string } | undefined {
    const { active } = this.#deps.context.state.relocations;
    return [...acks, ...sends].find(({ topic }) => active.has(topic));
  }

  /** Records that a commit has used the topic, so that it stays in one broker group. If the write fails, the next commit retries. */
  #bind(topic: string): void {
    const { relocation, workQueue } = this.#deps.context;
    if (relocation.needsBinding(topic))
      workQueue.submit(fixedWork([{ kind: 'bindTopic', topic }], () => undefined));
  }

  #runsOf(acks: readonly AckRequest[]): Outcome<readonly LeasedRun[]> {
    const { context, sends } = this.#deps;
    const runs: LeasedRun[] = [];
    for (const { group, topic, entries } of acks) {
      const state = sends.topic(topic);
      const problem = state === undefined ? noTopic(topic) : sharedProblem(state);
      if (problem !== undefined) return problem;
      for (const { handle, count } of runsOf(entries)) {
        if (handle === undefined) return deadHandle;
        if (!context.relocation.owns(topic, handle)) return inOtherGroup(topic);
        runs.push({ ref: { group, topic, queueId: handle.queueId }, handle, count });
      }
    }
    return done(runs);
  }

  /** @param settled the topics whose messages the commit acknowledges */
  #send(transaction: Transaction, send: SendRequest, settled: readonly string[]): Outcome<never> | undefined {
    const { sends } = this.#deps;
    const topic = sends.topic(send.topic);
    if (topic === undefined) return noTopic(send.topic);
    const problem =
      sharedProblem(topic) ??
      this.#placementProblem(topic, settled.length > 0) ??
      sends.check(send, topic) ??
      (hasHalfMessage(send) ? halfMessage : sends.prefixQuotas.commitRefusal(send.topic, settled)) ??
      sends.quotaRefusal(send, topic);
    if (problem !== undefined) return problem;
    const stored = transaction.store(send, topic);
    if ('kind' in stored)
      return stored.kind === 'refused' && stored.code === 'SLICE_MOVED' ? moving(send.topic) : stored;
    // The key is new, so this is not a retry. Skipping the duplicate would acknowledge a message without storing its result.
    return stored.hasDuplicates ? reusedId(send.topic) : undefined;
  }

  #placementProblem(topic: TopicState, hasLeases: boolean): Refusal | undefined {
    const { context, sends } = this.#deps;
    const { name, placement } = topic.config;
    if (sends.tail(topic).placement !== versionOf(topic.config)) return moving(name);
    if (placement === undefined) return undefined;
    // Without leases, nothing ties a retry to the broker group that knows the key, which may be the topic's former owner.
    // A topic that had several owners has had no commits.
    if (!hasLeases && ownersOf({ ...placement, owners: placement.formerOwners }).length === 1)
      return moving(name);
    return ownersOf(placement).includes(context.groupName) ? undefined : inOtherGroup(name);
  }
}

/** Returns the topic that determines which broker group serves the commit. */
export function firstTopicOf({ acks, sends }: CommitRequest): string {
  return (acks[0] ?? sends[0])?.topic ?? '';
}

/** Returns an upper bound on the log bytes of a commit. */
export function commitBytes({ sends, acks }: CommitRequest): number {
  let bytes = commandBytes;
  for (const { records } of sends) bytes += records.length;
  for (const { group, topic, entries } of acks)
    for (const { count = 1 } of entries)
      bytes += commandBytes + group.length + topic.length + count * leaseBytes;
  return bytes;
}

function hasHalfMessage({ records }: SendRequest): boolean {
  if (isPack(records)) return false;
  for (let at = 0; at < records.length; at += messageView.bytes(records, at))
    if (pendingTypeOf(records, at) === 'TRANSACTION') return true;
  return false;
}

function sharedProblem({ config: { name, placement } }: TopicState): Refusal | undefined {
  return placement === undefined || ownersOf(placement).length === 1 ? undefined : inSeveralGroups(name);
}

export function inSeveralGroups(topic: string): Refusal {
  return refused(
    'INVALID_ARGUMENT',
    `an atomic commit cannot use topic ${topic}, because it is spread across several broker groups; ${oneGroupAdvice}`,
  );
}

const oneGroupAdvice =
  'place all its topics in one broker group with flotilla topic update NAME --spread GROUP';

const spanText = 'an atomic commit cannot span broker groups';

/** A leader cannot distinguish a missing topic from the topic of another broker group. */
function spansGroups(outcome: Outcome<null>): boolean {
  return (
    outcome.kind === 'refused' && (outcome.code === 'TOPIC_NOT_FOUND' || outcome.message.startsWith(spanText))
  );
}

export function inOtherGroup(topic: string): Refusal {
  return refused(
    'INVALID_ARGUMENT',
    `${spanText}, but topic ${topic} is in another group than the rest of the commit; ${oneGroupAdvice}`,
  );
}

export function moving(topic: string): Refusal {
  return refused('CHANGE_PENDING', `the placement of topic ${topic} is changing; retry later`);
}

function leaseLost({ topic, group }: QueueRef): Refusal {
  return refused('RECEIPT_INVALID', `a lease of consumer group ${group} on topic ${topic} has ended`);
}

function reusedId(topic: string): Refusal {
  return refused(
    'INVALID_ARGUMENT',
    `a message id is already in use in topic ${topic}; give each message a new id (in JMS and STOMP, a new _AMQ_DUPL_ID)`,
  );
}
