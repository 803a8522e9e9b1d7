import { done, refused, unknown, type Outcome } from '../../../errors/outcome.ts';
import { mark } from '../../../marks/marks.ts';
import { dataFormats } from '../../../model/data-formats.ts';
import type { AckEntry, AckResult, Reply } from '../../api.ts';
import { encodeCommand } from '../../commands/commands.ts';
import type { QueueRef } from '../../commands/leases.ts';
import { formatHandle, parseHandle, type ReceiptHandle } from '../../consumers/handle.ts';
import { ambiguousPrefix, extensionPrefix } from '../../consumers/lease.ts';
import { leaseLimits } from '../../consumers/lease-limits.ts';
import type { Lease, QueueProgress } from '../../consumers/progress.ts';
import { addRecord, commandWork } from '../command-work.ts';
import { invalidResults, runsOf, type AckRun } from './ack-runs.ts';
import type { LeaderContext } from '../context.ts';
import type { DraftBuilder, Work } from '../work-queue.ts';
import { notLeader, overloaded } from '../refusals.ts';
import { Counts } from '../../quota.ts';
import { isSameId } from '../../consumers/hashed-ids.ts';

/** The maximum number of ranges in one command. Before data format 7, each range is a single message. */
const batchEntries = 256;
const batchBytes = 4096;
const { autoRenewMaxMs, invisibleMaxMs } = leaseLimits;
/** The refusal for a receipt handle that is no longer valid. */
export const deadHandle = refused('RECEIPT_INVALID', 'the receipt handle is malformed, expired or replaced');
/** A lease can expire while its extension is being replicated, and the extension then still takes effect. */
const changeInFlight = unknown('an earlier change of this lease is still in flight and may succeed; retry');

/**
 * Builds the receipt handle for a lease. The handle becomes invalid when the lease is replaced, because it includes the lease's
 * generation number.
 */
export function handleOf(brokerGroup: string, at: { queueId: number; offset: number }, lease: Lease): string {
  const deadlineMs = lease.autoRenew ? lease.leasedAtMs + autoRenewMaxMs : lease.deadlineMs;
  const { queueId, offset } = at;
  return formatHandle({ brokerGroup, queueId, offset, generation: lease.generation, deadlineMs });
}

/**
 * An ack request in progress. The leader groups acks from all requests into batches, one per queue. A request completes when
 * every batch that holds one of its acks has been applied or has failed.
 */
interface OpenAck {
  readonly results: ('ok' | 'invalid')[];
  readonly reply: Reply<AckResult>;
  open: number;
  /** Whether any of the request's acks has been applied. */
  effective: boolean;
  failure: Outcome<never> | undefined;
}

/** Consecutive messages of one ack request that share a lease. */
interface AckRange {
  readonly ack: OpenAck;
  /** The index of the first message in the request's results. */
  readonly position: number;
  readonly first: number;
  readonly count: number;
  readonly generation: number;
}

/** Handles acks and changes to the invisible time. */
export class AckProcessor {
  readonly #context: LeaderContext;
  /** For each consumer group and queue, the batch of acks that is not in a log entry yet and can therefore accept more acks. */
  readonly #open = new Map<string, AckBatch>();
  /** The receipt handles whose change is queued or proposed, but not applied yet. */
  readonly #changing = new Counts();
  #operations = 0;

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  ack(
    request: { group: string; topic: string; entries: readonly AckEntry[] },
    reply: Reply<AckResult>,
  ): void {
    if (this.#context.closed) {
      reply(notLeader);
      return;
    }
    const runs = runsOf(request.entries);
    // `open` counts the unfinished acks. It starts at 1, so that the request cannot complete before the loop has queued all its
    // acks.
    const ack: OpenAck = {
      results: invalidResults(runs),
      reply,
      open: 1,
      effective: false,
      failure: undefined,
    };
    for (const run of runs) this.#run(request, run, ack);
    close(ack, undefined);
  }

  #run(request: { group: string; topic: string }, { handle, position, count }: AckRun, ack: OpenAck): void {
    const progress = handle === undefined ? undefined : this.#progress(request, handle);
    if (handle === undefined || progress === undefined) return;
    const nowMs = this.#context.clock();
    const { generation } = handle;
    const hasRanges = this.#context.format() >= dataFormats.ackRanges;
    const limit = Math.min(handle.offset + count, progress.next);
    const shift = position - handle.offset;
    let batch: AckBatch | undefined;
    for (let first = handle.offset, end = first; first < limit; first = end) {
      const lease = progress.leases.get(first);
      end = hasRanges ? progress.leases.runEnd(first, limit) : first + 1;
      if (lease === undefined) {
        if (this.#isAckRetry(handle, nowMs)) ack.results.fill('ok', first + shift, end + shift);
      } else if (isLive(lease, handle, nowMs)) {
        if (batch === undefined || batch.size >= batchEntries) batch = this.#batch(progress);
        if (batch === undefined) ack.failure = overloaded;
        else batch.add({ ack, position: first + shift, first, count: end - first, generation });
      }
    }
  }

  /**
   * Whether an ack for a message without a lease should succeed as the retry of an earlier ack. The leader cannot be sure,
   * because the state keeps no record of acknowledged leases. The leader assumes a retry if the receipt handle has not expired
   * and its generation number is not higher than the newest one issued.
   */
  #isAckRetry({ generation, deadlineMs }: ReceiptHandle, nowMs: number): boolean {
    return generation <= this.#context.state.generation && nowMs < deadlineMs;
  }

  #batch({ ref }: QueueProgress): AckBatch | undefined {
    const key = `${ref.group}/${ref.topic}/${ref.queueId}`;
    const known = this.#open.get(key);
    if (known !== undefined && known.size < batchEntries) return known;
    const gathered = (batch: AckBatch): void => {
      if (this.#open.get(key) === batch) this.#open.delete(key);
    };
    const batch = new AckBatch(this.#context, ref, gathered);
    if (!this.#context.workQueue.submit(batch)) return undefined;
    this.#open.set(key, batch);
    return batch;
  }

  #progress(request: { group: string; topic: string }, handle: ReceiptHandle): QueueProgress | undefined {
    if (!this.#context.relocation.owns(request.topic, handle)) return undefined;
    return this.#context.state.topics.get(request.topic)?.progress(request.group, handle.queueId);
  }

  changeInvisible(
    request: { group: string; topic: string; handle: string; invisibleMs: number; operationId: string },
    reply: Reply<string>,
  ): void {
    const problem = this.#context.closed ? notLeader : checkInvisible(request.invisibleMs);
    if (problem !== undefined) reply(problem);
    else this.#tryChange({ ...request, reply });
  }

  #tryChange(request: {
    readonly group: string;
    readonly topic: string;
    readonly handle: string;
    readonly invisibleMs: number;
    readonly operationId: string;
    readonly reply: Reply<string>;
  }): void {
    const { reply } = request;
    const handle = parseHandle(request.handle);
    const progress = handle === undefined ? undefined : this.#progress(request, handle);
    if (handle === undefined || progress === undefined) {
      reply(deadHandle);
      return;
    }
    const lease = progress.leases.get(handle.offset);
    const isRetry =
      request.operationId !== '' && lease !== undefined && isChangedBy(lease, request.operationId);
    if (isRetry) reply(done(handleOf(this.#context.groupName, handle, lease)));
    else if (lease === undefined || !isLive(lease, handle, this.#context.clock()))
      reply(this.#changing.of(request.handle) > 0 ? changeInFlight : deadHandle);
    else this.#change(progress, handle, request);
  }

  #change(
    progress: QueueProgress,
    handle: ReceiptHandle,
    request: { handle: string; invisibleMs: number; operationId: string; reply: Reply<string> },
  ): void {
    const { offset, generation } = handle;
    const { invisibleMs } = request;
    if (this.#context.resetting.has(progress)) {
      request.reply(overloaded);
      return;
    }
    this.#changing.add(request.handle, 1);
    const reply: Reply<string> = (outcome) => {
      this.#changing.add(request.handle, -1);
      request.reply(outcome);
    };
    const id =
      request.operationId === '' ? `~${this.#context.term}.${++this.#operations}` : request.operationId;
    const operationId = this.#mayExtend(progress, offset, id) ? ambiguousPrefix + id : id;
    const work = commandWork({
      bytes: 256,
      encode: (nowMs) => {
        const deadlineMs = nowMs + invisibleMs;
        const change = { kind: 'changeInvisible', offset, generation, deadlineMs, operationId } as const;
        return encodeCommand({ ...change, ...progress.ref });
      },
      applied: () => {
        if (invisibleMs === 0) wakeReceives(this.#context, progress);
        else this.#context.parking.review(progress);
        const lease = progress.leases.get(offset);
        const changed = lease !== undefined && isSameId(lease.operationId, operationId);
        reply(changed ? done(handleOf(this.#context.groupName, handle, lease)) : deadHandle);
      },
      failed: reply,
    });
    this.#context.workQueue.submit(work);
  }

  /** Whether a change that looks like a nack must keep its in-flight slot. A push consumer never extends, because the leader renews its leases. */
  #mayExtend({ ref, leases }: QueueProgress, offset: number, operationId: string): boolean {
    const { maxInFlight } = this.#context.state.groups.settings(ref.group);
    return (
      maxInFlight !== undefined &&
      leases.get(offset)?.autoRenew === false &&
      !operationId.startsWith(extensionPrefix)
    );
  }
}

function isChangedBy({ operationId: stored }: Lease, operationId: string): boolean {
  return isSameId(stored, operationId) || stored === ambiguousPrefix + operationId;
}

/** Redelivers a queue's expired leases now. Otherwise a message that arrives before the next tick would overtake them. */
export function wakeReceives({ state }: LeaderContext, { ref }: QueueProgress): void {
  const topic = state.topics.get(ref.topic);
  if (topic !== undefined) state.touched.add(topic);
}

/** Returns a refusal if the invisible time is out of range. */
export function checkInvisible(invisibleMs: number): Outcome<never> | undefined {
  if (Number.isSafeInteger(invisibleMs) && invisibleMs >= 0 && invisibleMs <= invisibleMaxMs)
    return undefined;
  return refused(
    'INVALID_ARGUMENT',
    `invisible time ${invisibleMs} ms is outside the range 0..${invisibleMaxMs}`,
  );
}

/**
 * Whether the receipt handle is still valid for the lease. The handle and the lease must have the same generation number, and the
 * lease must not have expired. An auto-renewed lease has no fixed deadline, so only its generation is checked.
 */
export function isLive(lease: Lease, handle: ReceiptHandle, nowMs: number): boolean {
  return lease.generation === handle.generation && (lease.autoRenew || nowMs < lease.deadlineMs);
}

function close(ack: OpenAck, failure: Outcome<never> | undefined): void {
  // Never replace an unknown outcome with a refusal, because a refusal would tell the client that none of its acks took effect.
  if (failure !== undefined && ack.failure?.kind !== 'unknown') ack.failure = failure;
  ack.open -= 1;
  if (ack.open > 0) return;
  const partial = ack.failure?.kind === 'refused' && ack.effective;
  ack.reply(
    partial
      ? unknown('only some of the messages were acknowledged; retry the request')
      : (ack.failure ?? done(ack.results)),
  );
}

/** Collects the acks of one consumer group on one queue, and writes them to the log as a single command. */
class AckBatch implements Work {
  readonly bytes = batchBytes;
  readonly #context: LeaderContext;
  readonly #ref: QueueRef;
  readonly #gathered: (batch: AckBatch) => void;
  readonly #ranges: AckRange[] = [];

  constructor(context: LeaderContext, ref: QueueRef, gathered: (batch: AckBatch) => void) {
    this.#context = context;
    this.#ref = ref;
    this.#gathered = gathered;
  }

  get size(): number {
    return this.#ranges.length;
  }

  add(range: AckRange): void {
    this.#ranges.push(range);
    range.ack.open += 1;
  }

  emit(draft: DraftBuilder): boolean {
    this.#gathered(this);
    const kind = this.#ranges.some(({ count }) => count > 1) ? 'ackRanges' : 'ack';
    if (kind === 'ackRanges') mark('rangeAcknowledged');
    const entries: number[] = [];
    for (const { first, count, generation } of this.#ranges) {
      if (kind === 'ack') entries.push(first, generation);
      else entries.push(first, count, generation);
    }
    addRecord(draft, encodeCommand({ kind, ...this.#ref, entries }));
    return true;
  }

  applied(): void {
    const { group, topic, queueId } = this.#ref;
    const progress = this.#context.state.topics.get(topic)?.progress(group, queueId);
    if (progress !== undefined && this.#context.atLeaseLimit.delete(progress))
      wakeReceives(this.#context, progress);
    for (const range of this.#ranges) {
      if (progress !== undefined) recordResults(progress, range);
      range.ack.effective = true;
      close(range.ack, undefined);
    }
  }

  failed(outcome: Outcome<never>): void {
    this.#gathered(this);
    for (const { ack } of this.#ranges) close(ack, outcome);
  }
}

/** A message that is still leased stays invalid, because a new lease replaced the old one before the ack was applied. */
function recordResults({ leases }: QueueProgress, { ack, position, first, count }: AckRange): void {
  const shift = position - first;
  for (let offset = first, end = first; offset < first + count; offset = end) {
    end = leases.runEnd(offset, first + count);
    if (!leases.has(offset)) ack.results.fill('ok', offset + shift, end + shift);
  }
}
