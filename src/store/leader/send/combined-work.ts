import { done, type Outcome } from '../../../errors/outcome.ts';
import { messageRecord, messageView } from '../../../model/message/message-record.ts';
import { isOrdered } from '../../../model/topics.ts';
import type { CombinedSends, ReplyToEach, SendRequest, SendResult } from '../../api.ts';
import type { Share } from '../../share.ts';
import type { TopicState } from '../../topics/topics.ts';
import { timingOf, type SendTiming } from '../send-backlog.ts';
import type { DraftBuilder, Work } from '../work-queue.ts';
import { findOriginal } from './dedup.ts';
import { SendWork, type SendHost } from './send-work.ts';
import { queueOf, type Tail } from './tail.ts';

/**
 * Writes several single-message sends to the log at the cost of one. It handles only the case in which every message is new and
 * enters a queue. Otherwise `emit` changes nothing, and the work queue replaces this object with one `SendWork` per send.
 */
export class CombinedWork implements Work {
  readonly bytes: number;
  readonly share: Share;
  readonly sends: number;
  /** The timing of the send that expires first. */
  readonly timing: SendTiming;
  readonly #processor: SendHost;
  readonly #combined: CombinedSends<SendRequest>;
  readonly #tail: Tail;
  readonly #reply: ReplyToEach<SendResult>;
  readonly #redirectedBefore: number;
  /** The index of each placed message's queue in `Tail.next`. */
  readonly #queues: number[] = [];
  readonly #queueOffsets: number[] = [];

  constructor(
    processor: SendHost,
    combined: CombinedSends<SendRequest>,
    tail: Tail,
    reply: ReplyToEach<SendResult>,
  ) {
    this.#processor = processor;
    this.#combined = combined;
    this.#tail = tail;
    this.#reply = reply;
    this.#redirectedBefore = processor.redirected.count;
    this.bytes = combined.records.length;
    this.share = tail.share;
    this.sends = combined.requests.length;
    const timeoutMs = combined.requests.reduce(
      (least, send) => Math.min(least, send.timeoutMs ?? Infinity),
      Infinity,
    );
    this.timing = timingOf({ timeoutMs }, processor.context.elapsedMs());
  }

  split(): Work[] {
    return this.#combined.requests.map(
      (request, index) =>
        new SendWork(this.#processor, request, {
          reply: (outcome) => this.#reply(index, outcome),
          share: this.share,
          redirectedBefore: this.#redirectedBefore,
          timing: timingOf(request, this.timing.arrivedMs),
        }),
    );
  }

  emit(draft: DraftBuilder): boolean {
    const topic = this.#processor.topic(this.#combined.topic);
    if (topic === undefined || !this.#isUnchanged(topic)) return false;
    if (!this.#combined.requests.every((request) => this.#place(topic, request, draft.storeMs))) {
      this.undo();
      return false;
    }
    this.#tail.rotation += this.sends;
    draft.parts.push(this.#combined.records);
    draft.bytes += this.bytes;
    draft.recordCount += this.sends;
    draft.essential = false;
    return true;
  }

  /** Whether nothing that could refuse one of the sends has happened since they were admitted. */
  #isUnchanged(topic: TopicState): boolean {
    const processor = this.#processor;
    return (
      processor.refusal() === undefined &&
      processor.tail(topic) === this.#tail &&
      this.#tail.placement === 0 &&
      processor.redirected.count === this.#redirectedBefore
    );
  }

  /** Assigns the next send's queue and offset. Returns false if it is a duplicate, or if its queue is in another broker group. */
  #place(topic: TopicState, request: SendRequest, storeTimestampMs: number): boolean {
    if (findOriginal(this.#processor, topic, request, 0) !== undefined) return false;
    const { records } = request;
    const { type } = topic.config;
    const { queues, firstQueue, next, rotation } = this.#tail;
    const required = queueOf(type, queues, records, 0);
    const queue = required ?? (request.queue ?? rotation + this.#queues.length) % queues;
    const queueId = firstQueue + queue;
    if (required !== undefined && isOrdered(type) && !topic.takes(queueId)) return false;
    const queueOffset = next[queue] ?? topic.startOffset;
    next[queue] = queueOffset + 1;
    messageView.assign(records, 0, { queueId, queueOffset, storeTimestampMs });
    this.#processor.inFlight.push(records, messageRecord.idHash, queueId, queueOffset);
    this.#queues.push(queue);
    this.#queueOffsets.push(queueOffset);
    return true;
  }

  undo(): void {
    this.#processor.inFlight.dropNewest(this.#queues.length);
    for (let i = this.#queues.length - 1; i >= 0; i--)
      this.#tail.next[this.#queues[i] ?? 0] = this.#queueOffsets[i] ?? 0;
  }

  applied(): void {
    const { topic, records } = this.#combined;
    this.#processor.inFlight.dropOldest(this.sends);
    this.#processor.context.traffic.stored({ topic, records, count: this.sends }, 1);
    for (let i = 0; i < this.sends; i++) {
      const queueId = this.#tail.firstQueue + (this.#queues[i] ?? 0);
      this.#reply(i, done({ queueIds: [queueId], queueOffsets: [this.#queueOffsets[i] ?? 0] }));
    }
  }

  failed(outcome: Outcome<never>): void {
    for (let i = 0; i < this.sends; i++) this.#reply(i, outcome);
  }
}
