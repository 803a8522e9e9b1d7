import { done, refused, unknown, type Outcome } from '../../../errors/outcome.ts';
import type { AckEntry, AckResult, Reply } from '../../api.ts';
import { encodeCommand } from '../../commands/commands.ts';
import type { QueueRef } from '../../commands/leases.ts';
import { formatHandle, parseHandle, type ReceiptHandle } from '../../consumers/handle.ts';
import { leaseLimits } from '../../consumers/lease-limits.ts';
import type { Lease, QueueProgress } from '../../consumers/progress.ts';
import { addRecord, commandWork } from '../command-work.ts';
import { runsOf } from './ack-runs.ts';
import type { SessionContext } from '../context.ts';
import type { DraftBuilder, Work } from '../work-queue.ts';
import { notLeader, overloaded } from '../refusals.ts';

const batchEntries = 256;
const batchBytes = 4096;
const { autoRenewMaxMs, invisibleMaxMs } = leaseLimits;
/** The refusal for a receipt handle that is no longer valid. */
export const deadHandle = refused('RECEIPT_INVALID', 'the receipt handle is malformed, expired or replaced');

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

/** Handles acks and changes to the invisible time. */
export class AckProcessor {
  readonly #context: SessionContext;
  /** For each consumer group and queue, the batch of acks that is not in a log entry yet and can therefore accept more acks. */
  readonly #open = new Map<string, AckBatch>();
  #operations = 0;

  constructor(context: SessionContext) {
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
    // `open` counts the unfinished acks. It starts at 1, so that the request cannot complete before the loop has queued all its
    // acks.
    const ack: OpenAck = { results: [], reply, open: 1, effective: false, failure: undefined };
    for (const { handle, count } of runsOf(request.entries)) {
      const progress = handle === undefined ? undefined : this.#progress(request, handle);
      if (handle !== undefined && progress !== undefined) this.#run(progress, { handle, count }, ack);
      else for (let left = count; left > 0; left -= 1) ack.results.push('invalid');
    }
    close(ack, undefined);
  }

  #run(
    progress: QueueProgress,
    { handle, count }: { readonly handle: ReceiptHandle; readonly count: number },
    ack: OpenAck,
  ): void {
    const nowMs = this.#context.clock();
    const { generation } = handle;
    let batch: AckBatch | undefined;
    for (let offset = handle.offset; offset < handle.offset + count; offset += 1) {
      const position = ack.results.push('invalid') - 1;
      const lease = progress.leases.get(offset);
      if (lease === undefined) {
        if (offset < progress.next && this.#isAckRetry(handle, nowMs)) ack.results[position] = 'ok';
      } else if (isLive(lease, handle, nowMs)) {
        if (batch === undefined || batch.size >= batchEntries) batch = this.#batch(progress);
        if (batch === undefined) ack.failure = overloaded;
        else batch.add({ offset, generation }, ack, position);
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
    const isRetry = request.operationId !== '' && lease?.operationId === request.operationId;
    if (lease !== undefined && isRetry) reply(done(handleOf(this.#context.groupName, handle, lease)));
    else if (lease === undefined || !isLive(lease, handle, this.#context.clock())) reply(deadHandle);
    else this.#change(progress, handle, request);
  }

  #change(
    progress: QueueProgress,
    handle: ReceiptHandle,
    request: { invisibleMs: number; operationId: string; reply: Reply<string> },
  ): void {
    const { offset, generation } = handle;
    const { reply, invisibleMs } = request;
    if (this.#context.resetting.has(progress)) {
      reply(overloaded);
      return;
    }
    const operationId =
      request.operationId === '' ? `~${this.#context.term}.${++this.#operations}` : request.operationId;
    const work = commandWork({
      bytes: 256,
      encode: (nowMs) => {
        const deadlineMs = nowMs + invisibleMs;
        const change = { kind: 'changeInvisible', offset, generation, deadlineMs, operationId } as const;
        return encodeCommand({ ...change, ...progress.ref });
      },
      applied: () => {
        if (invisibleMs === 0) wakeReceives(this.#context, progress);
        const lease = progress.leases.get(offset);
        const changed = lease !== undefined && lease.operationId === operationId;
        reply(changed ? done(handleOf(this.#context.groupName, handle, lease)) : deadHandle);
      },
      failed: reply,
    });
    this.#context.workQueue.submit(work);
  }
}

/** Redelivers a queue's expired leases now. Otherwise a message that arrives before the next tick would overtake them. */
export function wakeReceives({ state }: SessionContext, { ref }: QueueProgress): void {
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
  readonly #context: SessionContext;
  readonly #ref: QueueRef;
  readonly #gathered: (batch: AckBatch) => void;
  /** The leases to acknowledge, as a flat array of (queue offset, lease generation) pairs. */
  readonly #entries: number[] = [];
  readonly #requests: OpenAck[] = [];
  readonly #positions: number[] = [];

  constructor(context: SessionContext, ref: QueueRef, gathered: (batch: AckBatch) => void) {
    this.#context = context;
    this.#ref = ref;
    this.#gathered = gathered;
  }

  get size(): number {
    return this.#requests.length;
  }

  add(lease: { offset: number; generation: number }, ack: OpenAck, position: number): void {
    this.#entries.push(lease.offset, lease.generation);
    this.#requests.push(ack);
    this.#positions.push(position);
    ack.open += 1;
  }

  emit(draft: DraftBuilder): boolean {
    this.#gathered(this);
    addRecord(draft, encodeCommand({ kind: 'ack', ...this.#ref, entries: this.#entries }));
    return true;
  }

  applied(): void {
    const { group, topic, queueId } = this.#ref;
    const leases = this.#context.state.topics.get(topic)?.progress(group, queueId)?.leases;
    for (let i = 0; i < this.#requests.length; i++) {
      const ack = this.#requests[i];
      if (ack === undefined) continue;
      // If the message is still leased, the ack had no effect, because a new lease replaced the old one before the ack was
      // applied.
      const acked = leases?.has(this.#entries[i * 2] ?? 0) === false;
      ack.results[this.#positions[i] ?? 0] = acked ? 'ok' : 'invalid';
      ack.effective = true;
      close(ack, undefined);
    }
  }

  failed(outcome: Outcome<never>): void {
    this.#gathered(this);
    for (const ack of this.#requests) close(ack, outcome);
  }
}
