import { dataFormats } from '../../../model/data-formats.ts';
import { messageRecord } from '../../../model/message/message-record.ts';
import type { Reply, SendRequest, SendResult } from '../../api.ts';
import type { LeaderContext } from '../context.ts';
import { pendingTypeOf } from './dedup.ts';

/** Paging is behind once the table exceeds the size at which it starts by this factor. */
const behindFactor = 9 / 8;
const messagesPerMs = 10;
const burstMs = 100;
/** The limit is well below the 3 s timeout of the official RocketMQ clients. */
const holdMaxMs = 500;

/**
 * Slows producers of delayed messages while they outrun paging, by holding back their responses. Paging yields to requests, so the
 * table would otherwise grow until sends are refused.
 */
export class DelayThrottle {
  readonly #context: LeaderContext;
  /** Maps each held response to the time of its release. */
  readonly #held = new Map<() => void, number>();
  /** When the messages that were counted so far would have been sent at the throttled rate. */
  #untilMs = -Infinity;

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  /** Returns the callback that must receive the send's outcome. Topics with few delayed messages are exempt. */
  track({ topic, records, count }: SendRequest, reply: Reply<SendResult>): Reply<SendResult> {
    const { state, limits, elapsedMs } = this.#context;
    if (!this.#isBehind || state.delays.countOf(topic) < limits.delayPaging.pageMessages) return reply;
    if (records.length < messageRecord.fixedBytes || pendingTypeOf(records, 0) !== 'DELAY') return reply;
    return (outcome) => {
      if (outcome.kind !== 'done' || !this.#isBehind) return reply(outcome);
      const nowMs = elapsedMs();
      this.#untilMs = Math.min(
        nowMs + holdMaxMs,
        Math.max(nowMs - burstMs, this.#untilMs) + count / messagesPerMs,
      );
      if (this.#untilMs <= nowMs) reply(outcome);
      else this.#held.set(() => reply(outcome), this.#untilMs);
    };
  }

  /** Sends the responses that are due, or all of them if paging has caught up or leadership has ended. */
  release(): void {
    for (const [respond, atMs] of this.#held) {
      if (this.#isBehind && atMs > this.#context.elapsedMs()) return;
      this.#held.delete(respond);
      respond();
    }
  }

  get #isBehind(): boolean {
    const context = this.#context;
    const isLarge = context.state.delays.size > behindFactor * context.limits.delayPaging.tableMessages;
    return isLarge && !context.closed && context.format() >= dataFormats.delayPages;
  }
}
