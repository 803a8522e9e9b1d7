import { keep } from '../../../bytes/slabs.ts';
import { recordKind } from '../../../commitlog/format/layout.ts';
import { done, unknown, type Outcome } from '../../../errors/outcome.ts';
import { dataFormats } from '../../../model/data-formats.ts';
import { isOrdered } from '../../../model/topics.ts';
import { notInQueue, type Reply, type SendRequest, type SendResult } from '../../api.ts';
import { deliveryMs, recoveryMs } from '../../../model/message/record-fields.ts';
import { isPack, writeHeaderCrc } from '../../../model/message/pack/layout.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { Share } from '../../share.ts';
import type { SendTiming } from '../send-backlog.ts';
import type { DraftBuilder, Work } from '../work-queue.ts';
import { noTopic, overloaded, sendElsewhere, sliceMoved, writeQueueFull } from '../refusals.ts';
import { endedId } from './send-checks.ts';
import { queueOf, type Tail } from './tail.ts';
import { messageRecord, messageView } from '../../../model/message/message-record.ts';
import { groupOfDeadLetters, isExpiredTopic } from '../../../model/resource-key.ts';
import type { RedirectedSends } from './redirected-sends.ts';
import {
  findOriginal,
  hasOnlyDuplicates,
  isKnown,
  pendingTypeOf,
  pendingTypes,
  refusalOf,
  type DedupState,
  type PendingType,
} from './dedup.ts';
import type { Counts } from '../../quota.ts';

/** The part of the send processor that a `SendWork` uses. */
export interface SendHost extends DedupState {
  /** How many delayed messages and how many transactional messages are in log entries that have not been applied yet. */
  readonly pendingInFlight: Record<PendingType, Counts>;
  readonly redirected: RedirectedSends;
  /** Returns the response for a producer's send that does not fit in the work queue. */
  readonly onFull: (request: SendRequest) => Outcome<never>;
  /** Returns a refusal if the leader currently accepts no messages. */
  refusal(): Outcome<never> | undefined;
  /**
   * Returns a refusal if the leader cannot store a copy of a message, such as a dead letter, now. A copy is accepted even on a
   * full disk if it lets retention delete the original.
   * @param position the CommitLog position of the original message
   */
  copyRefusal(position?: number): Outcome<never> | undefined;
  /**
   * Returns a refusal if a copy of a message, such as a dead letter, is too large. The copy must leave room in its log entry for
   * the accompanying commands, such as the ack of the original.
   */
  copyTooLarge(request: SendRequest): Outcome<never> | undefined;
  /** Returns the topic, or undefined if it does not exist, is being deleted or is fenced by a relocation. */
  topic(name: string): TopicState | undefined;
  tail(topic: TopicState): Tail;
  /**
   * Returns a refusal if the broker group or the topic holds more delayed messages or open transactions (depending on `type`) than its limit
   * allows.
   */
  tooMany(type: PendingType, topic: string): Outcome<never> | undefined;
}

/**
 * Writes the messages of one send to the log. A duplicate is not written again, and the response reports the queue and offset of
 * the original message, which is either stored or in flight.
 */
export class SendWork implements Work {
  readonly bytes: number;
  readonly share: Share;
  readonly timing: SendTiming | undefined;
  readonly #processor: SendHost;
  readonly #request: SendRequest;
  /** The number of records in the request. A pack counts as one record. */
  readonly #recordCount: number;
  /**
   * Where the messages come from. Undefined means a producer. 'copy' means a copy of a stored message, such as a dead letter,
   * which enters a queue immediately. 'carried' means that the messages were migrated from another broker group, and they may
   * remain delayed or uncommitted. 'imported' means that they come from another cluster, and keep the requested queue.
   */
  readonly #kind: 'copy' | 'imported' | 'carried' | undefined;
  /**
   * The value of `RedirectedSends.count` when this send arrived. The leader uses the value to detect whether a retry of this send
   * was redirected to another broker group afterwards.
   */
  readonly #redirectedBefore: number;
  /** The CommitLog position of the original message, if this send stores a copy that lets retention delete the original. */
  #frees: number | undefined;
  #reply: Reply<SendResult> | undefined;
  readonly #queueIds: number[] = [];
  readonly #queueOffsets: number[] = [];
  /** The indexes of the request's records that are already stored or in flight. */
  #duplicates: Set<number> | undefined;
  #duplicatesInFlight = false;
  /** The queues that the message groups of the new records select in a FIFO topic. */
  #orderedQueueIds: number[] | undefined;
  /** The refusal to reply with if a message reuses the id of a recalled message or an ended transaction, or may be in an unread page. */
  #idRefusal: Outcome<never> | undefined;
  /** How many of the request's messages are stored as delayed or uncommitted, and so do not enter a queue yet. */
  readonly #pending: Record<PendingType, number> = { DELAY: 0, TRANSACTION: 0 };

  constructor(
    processor: SendHost,
    request: SendRequest,
    how: {
      readonly reply: Reply<SendResult>;
      readonly share: Share;
      readonly kind?: 'copy' | 'imported' | 'carried';
      readonly redirectedBefore?: number;
      readonly timing?: SendTiming;
    },
  ) {
    this.#processor = processor;
    this.#request = request;
    this.#recordCount = isPack(request.records) ? 1 : request.count;
    this.#kind = how.kind;
    this.#redirectedBefore = how.redirectedBefore ?? 0;
    this.#reply = how.reply;
    this.share = how.share;
    this.timing = how.timing;
    this.bytes = request.records.length;
  }

  /**
   * Creates a `SendWork` that stores a copy of one message, such as a dead letter. The copy enters a queue immediately, because
   * any delay or transaction of the original is already over. The caller must wrap the returned object in another `Work`, and
   * must count the copy's size in the wrapper's `bytes`.
   */
  static ofCopy(
    processor: SendHost,
    { frees, ...copy }: Omit<SendRequest, 'count'> & { readonly frees?: number },
    reply: Reply<SendResult>,
  ): SendWork {
    const work = new SendWork(processor, { ...copy, count: 1 }, { reply, share: { held: 0 }, kind: 'copy' });
    work.#frees = frees;
    return work;
  }

  isDuplicate(): boolean {
    const topic = this.timing && this.#topic();
    return topic !== undefined && hasOnlyDuplicates(this.#processor, topic, this.#request);
  }

  emit(draft: DraftBuilder): boolean {
    const topic = this.#topic();
    const refusal = this.#refusal();
    if (topic === undefined || refusal !== undefined) {
      this.#respond(refusal ?? noTopic(this.#request.topic));
      return false;
    }
    const { recordCount, bytes } = draft;
    const partCount = draft.parts.length;
    const tail = this.#processor.tail(topic);
    this.#place(topic, tail, draft);
    const problem = this.#isElsewhere(topic, tail) ? sliceMoved : (this.#idRefusal ?? this.#tooMany());
    if (problem !== undefined) {
      draft.parts.length = partCount;
      draft.recordCount = recordCount;
      draft.bytes = bytes;
      this.undo();
      this.#respond(problem);
      return false;
    }
    if (this.#frees === undefined) draft.essential = false;
    if (this.#freshCount() > 0 || this.#duplicatesInFlight) return true;
    this.#respond(this.#result());
    return false;
  }

  /** Other requests overtake a producer's send, which must not reach a new topic with the name of the one that admitted it. */
  #topic(): TopicState | undefined {
    const topic = this.#processor.topic(this.#request.topic);
    if (topic === undefined || this.timing === undefined) return topic;
    return this.#processor.tail(topic).share === this.share ? topic : undefined;
  }

  #refusal(): Outcome<never> | undefined {
    const processor = this.#processor;
    return (
      (this.#frees === undefined ? processor.refusal() : processor.copyRefusal(this.#frees)) ??
      (this.#kind === undefined ? this.#redirectedMeanwhile() : processor.copyTooLarge(this.#request))
    );
  }

  /**
   * Returns a refusal if a retry of this send was redirected to another broker group while this send waited in the work queue.
   * Without the refusal, both broker groups would store the message.
   */
  #redirectedMeanwhile(): Outcome<never> | undefined {
    const isRedirected = this.#processor.redirected.has(this.#request, this.#redirectedBefore);
    return isRedirected && !isKnown(this.#processor, this.#request) ? sendElsewhere : undefined;
  }

  #tooMany(): Outcome<never> | undefined {
    for (const type of pendingTypes) {
      const tooMany =
        this.#pending[type] > 0 ? this.#processor.tooMany(type, this.#request.topic) : undefined;
      if (tooMany === undefined) continue;
      this.#processor.context.refusals.count(type === 'DELAY' ? 'delayed' : 'transactions');
      return tooMany;
    }
    return undefined;
  }

  /**
   * Whether the send must be refused because its messages may now belong to another broker group. That happens if the gateway
   * routed the send by an outdated placement, or if this broker group does not own the target FIFO queue. An outdated placement
   * is ignored if the first message is a duplicate, because this broker group has already stored the send.
   */
  #isElsewhere(topic: TopicState, tail: Tail): boolean {
    // Any broker group may store a copied or migrated message, unless its message group selects its queue.
    if (this.#kind !== undefined && this.#orderedQueueIds === undefined) return false;
    const { placement = 0 } = this.#request;
    if (placement < tail.placement && this.#duplicates?.has(0) !== true) return true;
    // Only one broker group accepts the message groups of each queue of a FIFO topic.
    return this.#orderedQueueIds?.some((id) => !topic.takes(id)) === true;
  }

  #place(topic: TopicState, tail: Tail, draft: DraftBuilder): void {
    const { records, count } = this.#request;
    const perRecord = count / this.#recordCount;
    const rotated = (this.#request.queue ?? tail.rotation) % tail.queues;
    let runStart = 0;
    let at = 0;
    let placed = 0;
    for (let i = 0; i < this.#recordCount; i++) {
      const end = at + records.readUInt32LE(at);
      if (this.#takeDuplicate(topic, at, i)) {
        addPart(draft, records, runStart, at);
        runStart = end;
      } else if (this.#kind === 'copy' || !this.#holdBack(at, draft)) {
        const queue = this.#requiredQueue(topic, tail, at) ?? rotated;
        const queueId = tail.firstQueue + queue;
        const queueOffset = tail.next[queue] ?? topic.startOffset;
        tail.next[queue] = queueOffset + perRecord;
        messageView.assign(records, at, { queueId, queueOffset, storeTimestampMs: draft.storeMs });
        if (isPack(records) && this.#processor.context.format() >= dataFormats.packChecksums)
          writeHeaderCrc(records);
        this.#processor.inFlight.push(records, at + messageRecord.idHash, queueId, queueOffset);
        this.#queueIds.push(queueId);
        this.#queueOffsets.push(queueOffset);
        placed += 1;
      }
      at = end;
    }
    addPart(draft, records, runStart, at);
    // Delayed and transactional messages advance the round-robin counter later, when they enter a queue.
    if (placed > 0) tail.rotation += 1;
    draft.recordCount += this.#freshCount();
  }

  /** Returns the queue that the record's message group or priority selects, and records it for `#isElsewhere`. */
  #requiredQueue(topic: TopicState, tail: Tail, at: number): number | undefined {
    if (this.#kind === 'imported') return undefined;
    const { type } = topic.config;
    const queue = queueOf(type, tail.queues, this.#request.records, at);
    if (queue !== undefined && isOrdered(type)) (this.#orderedQueueIds ??= []).push(tail.firstQueue + queue);
    return queue;
  }

  /** Marks the record as a delayed or uncommitted message. Returns false if the message must enter a queue now. */
  #holdBack(at: number, { nowMs, storeMs }: DraftBuilder): boolean {
    const { records, topic } = this.#request;
    const type = pendingTypeOf(records, at);
    if (type === undefined) return false;
    // A dead letter or an expired transaction keeps the type of its original, whose wait is over.
    if (this.#kind === 'carried' && (groupOfDeadLetters(topic) !== undefined || isExpiredTopic(topic)))
      return false;
    const half = type === 'TRANSACTION';
    const { firstCheckMs } = this.#processor.context.limits;
    const dueMs = half ? nowMs + (recoveryMs(records, at) ?? firstCheckMs) : deliveryMs(records, at);
    if (!half && dueMs <= storeMs && dueMs <= this.#processor.context.time.wallMs()) return false;
    records.writeUInt8(half ? recordKind.half : recordKind.delayed, at + messageRecord.kind);
    // A pending record has no queue yet, so the field holds the producer's choice plus 1, or 0 if the leader may choose.
    const queueId = (this.#request.queue ?? -1) + 1;
    messageView.assign(records, at, { queueId, queueOffset: dueMs, storeTimestampMs: storeMs });
    this.#processor.inFlight.push(records, at + messageRecord.idHash, notInQueue, 0);
    this.#queueIds.push(notInQueue);
    this.#queueOffsets.push(0);
    this.#pending[type] += 1;
    this.#processor.pendingInFlight[type].add(topic, 1);
    return true;
  }

  /**
   * Checks whether the record at byte `at` is a duplicate. If so, adds the original's queue and offset to the result and returns
   * true.
   */
  #takeDuplicate(topic: TopicState, at: number, i: number): boolean {
    const original = findOriginal(this.#processor, topic, this.#request, at);
    // A copy has a key of its own and is never delayed, so it cannot be in a page.
    if (typeof original === 'string' && this.#kind !== 'copy') this.#idRefusal ??= refusalOf[original];
    if (typeof original !== 'object') return false;
    if (original.state === 'in flight') this.#duplicatesInFlight = true;
    if (original.state === 'stored' && this.#request.checksIds === true)
      this.#idRefusal ??= endedId(pendingTypeOf(this.#request.records, at), original.queueId);
    this.#duplicates ??= new Set();
    this.#duplicates.add(i);
    this.#queueIds.push(original.queueId);
    this.#queueOffsets.push(original.queueOffset);
    return true;
  }

  /** Whether `emit` has put the record with this index in a queue. It has not if the record is a duplicate or is pending. */
  isQueued(i: number): boolean {
    return this.#duplicates?.has(i) !== true && this.#queueIds[i] !== notInQueue;
  }

  /** Whether `emit` has skipped any record as a duplicate. */
  get hasDuplicates(): boolean {
    return this.#duplicates !== undefined;
  }

  #freshCount(): number {
    return this.#recordCount - (this.#duplicates?.size ?? 0);
  }

  #releasePending(): void {
    for (const type of pendingTypes)
      if (this.#pending[type] > 0)
        this.#processor.pendingInFlight[type].add(this.#request.topic, -this.#pending[type]);
  }

  undo(): void {
    const topic = this.#processor.topic(this.#request.topic);
    this.#processor.inFlight.dropNewest(this.#freshCount());
    this.#releasePending();
    if (topic === undefined) return;
    const { firstQueue, next } = this.#processor.tail(topic);
    for (let i = this.#recordCount - 1; i >= 0; i--) {
      const queueId = this.#queueIds[i] ?? 0;
      if (this.#duplicates?.has(i) === true || queueId === notInQueue) continue;
      next[queueId - firstQueue] = this.#queueOffsets[i] ?? 0;
    }
  }

  proposed(): void {
    if (!this.#processor.context.host.ackEarly) return;
    keep(this.#request.records);
    this.#respond(this.#result());
  }

  applied(): void {
    const fresh = this.#freshCount();
    this.#processor.inFlight.dropOldest(fresh);
    this.#releasePending();
    if (this.#kind === undefined)
      this.#processor.context.traffic.stored(this.#request, fresh / this.#recordCount);
    this.#respond(this.#result());
  }

  failed(outcome: Outcome<never>): void {
    const sure = outcome.kind !== 'refused' || !this.#duplicatesInFlight;
    this.#respond(
      sure
        ? outcome
        : unknown(
            'an earlier attempt to send the message is still in flight and may succeed; retry with the same message id',
          ),
    );
  }

  notQueued(refusal: Outcome<never>): void {
    if (refusal !== overloaded) this.#respond(refusal);
    else if (this.isDuplicate()) this.#respondToDuplicate();
    else if (this.#kind === undefined) this.#respond(this.#processor.onFull(this.#request));
    else this.#respond(writeQueueFull(this.#request.topic));
  }

  /** Responds without the work queue, which is full. If the original is still in flight, the outcome is unknown. */
  #respondToDuplicate(): void {
    const unused = { parts: [], recordCount: 0, bytes: 0, essential: true, nowMs: 0, storeMs: 0 };
    if (this.emit(unused)) this.failed(overloaded);
  }

  #result(): Outcome<SendResult> {
    const places = { queueIds: this.#queueIds, queueOffsets: this.#queueOffsets };
    if (this.#duplicates === undefined || this.#request.checksIds !== true) return done(places);
    return done({ ...places, duplicates: [...this.#duplicates] });
  }

  #respond(outcome: Outcome<SendResult>): void {
    const reply = this.#reply;
    this.#reply = undefined;
    reply?.(outcome);
  }
}

function addPart(draft: DraftBuilder, records: Buffer, from: number, to: number): void {
  if (to === from) return;
  draft.parts.push(to - from === records.length ? records : records.subarray(from, to));
  draft.bytes += to - from;
}
