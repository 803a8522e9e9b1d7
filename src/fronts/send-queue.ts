import { unknown, type Failure } from '../errors/outcome.ts';
import type { Gateway } from '../gateway/api.ts';
import type { Clock } from '../runtime/clock.ts';

/** The outcome of a dropped send is unknown, because it may be the retry of a stored message. */
export const lateSend: Failure = unknown(
  'the server cannot keep up with the sends to this topic; retry later',
);

const sendQueueLimits = {
  /** How long one turn of the event loop starts sends. A send needs about ten turns until it is confirmed. */
  turnMs: 10,
  /** A send that has waited this long is dropped. It is half of the clients' default timeout. */
  lateMs: 1500,
  /**
   * Replaces `lateMs` for `overloadMs` after a send has exceeded that, so that the retries end soon after the overload. It must not
   * last, because the line of a producer with a deep pipeline is never short.
   */
  overloadedLateMs: 400,
  overloadMs: 2000,
  /** A broker that is short of CPU limits each topic's sends in flight, so that they take about this long. */
  targetMs: 300,
} as const;

/**
 * Refusing a send on arrival is much cheaper than dropping it later. An overloaded line therefore accepts only what it can start in
 * `targetMs`, at its average rate over `averageMs`. Afterwards, that time grows until a send is late again or a deep pipeline fits.
 */
const tailDrop = { averageMs: 1000, growth: 0.2 } as const;

/** The broker is short of CPU while long turns exceed `share` of its time by `minMs`. The excess is capped, so that the state ends soon. */
const longTurns = { share: 0.1, minMs: 100, maxMs: 400 } as const;
const retryMs = 50;

export interface QueuedSend {
  /** When the send reached this machine. */
  readonly arrivedMs: number;
  /** Must call `finished` exactly once. */
  start(waitedMs: number, finished: () => void): void;
  drop(): void;
}

interface Line {
  readonly topic: string;
  readonly sends: QueuedSend[];
  /** The index of the oldest send that is still waiting. */
  head: number;
  inFlight: number;
  window: number;
  overloadedUntilMs: number;
  /** `tailDrop` applies until `overloadMs` after the latest late or refused send. */
  boundedUntilMs: number;
  /** A moving average, as of `lastStartMs`. */
  startsPerMs: number;
  lastStartMs: number;
}

/**
 * Admits only as many sends as a broker that is short of CPU, and its leader, can finish in time. The others wait in one
 * line per topic, and the topics take turns. With enough CPU, sends start at once, so a slow disk or an election holds none back.
 */
export class SendQueue {
  readonly #gateway: Pick<Gateway, 'clock' | 'countLateSend'>;
  readonly #clock: Clock;
  /** The lines with sends that are waiting or in flight. */
  readonly #lines = new Map<string, Line>();
  /** The lines with waiting sends. The first is served next. */
  readonly #waiting = new Set<Line>();
  /** The lines to which `tailDrop` applies. They stay open. */
  readonly #bounded = new Set<Line>();
  readonly #windowMin: number;
  /** When the current turn first had work for this queue, if it has had any. */
  #turnStartMs: number | undefined;
  #turnEndMs = 0;
  #excessMs = 0;
  #isRetryScheduled = false;

  /** @param windowMin how many sends of each topic may always be in flight */
  constructor(gateway: Pick<Gateway, 'clock' | 'countLateSend'>, windowMin = 64) {
    this.#windowMin = windowMin;
    this.#gateway = gateway;
    this.#clock = gateway.clock;
  }

  /** Whether sends are waiting because the broker is short of CPU. */
  get isBacklogged(): boolean {
    return this.#waiting.size > 0 && this.#excessMs >= longTurns.minMs;
  }

  /** While this is false, `refuses` returns false for every topic. */
  get mayRefuse(): boolean {
    return this.#bounded.size > 0;
  }

  /** Returns true, and counts the send, if the topic's line is full. The caller must then drop the send instead of adding it. */
  refuses(topic: string): boolean {
    const line = this.#lines.get(topic);
    if (line === undefined || !this.#bounded.has(line)) return false;
    const { targetMs, overloadMs } = sendQueueLimits;
    const nowMs = this.#clock.monotonicMs();
    const waitMs = targetMs + tailDrop.growth * Math.max(0, nowMs - line.overloadedUntilMs);
    if (nowMs >= line.boundedUntilMs || line.sends.length - line.head <= line.startsPerMs * waitMs)
      return false;
    line.boundedUntilMs = nowMs + overloadMs;
    this.#gateway.countLateSend();
    return true;
  }

  /** Calls either `start` or `drop`, possibly before it returns. */
  add(topic: string, send: QueuedSend): void {
    const nowMs = this.#clock.monotonicMs();
    const turnMs = nowMs - this.#joinTurn(nowMs);
    if (nowMs - send.arrivedMs > sendQueueLimits.lateMs) return this.#drop(send);
    const line = this.#lines.get(topic) ?? this.#open(topic);
    if (turnMs <= sendQueueLimits.turnMs && !this.#waiting.has(line) && this.#hasRoom(line))
      return this.#start(line, send, nowMs);
    line.sends.push(send);
    return void this.#waiting.add(line);
  }

  #open(topic: string): Line {
    const line = {
      topic,
      sends: [],
      head: 0,
      inFlight: 0,
      window: this.#windowMin,
      overloadedUntilMs: -Infinity,
      boundedUntilMs: -Infinity,
      startsPerMs: 0,
      lastStartMs: -Infinity,
    };
    this.#lines.set(topic, line);
    return line;
  }

  #closeIfIdle(line: Line): void {
    if (line.inFlight === 0 && !this.#waiting.has(line) && !this.#bounded.has(line))
      this.#lines.delete(line.topic);
  }

  #hasRoom({ inFlight, window }: Line): boolean {
    return inFlight < window || this.#excessMs < longTurns.minMs;
  }

  #start(line: Line, send: QueuedSend, startMs: number): void {
    const inFlight = (line.inFlight += 1);
    const { averageMs } = tailDrop;
    line.startsPerMs = line.startsPerMs * Math.exp((line.lastStartMs - startMs) / averageMs) + 1 / averageMs;
    line.lastStartMs = startMs;
    send.start(startMs - send.arrivedMs, () => {
      const { targetMs } = sendQueueLimits;
      const nowMs = this.#clock.monotonicMs();
      line.inFlight -= 1;
      line.window = Math.max(this.#windowMin, (inFlight * targetMs) / Math.max(1, nowMs - startMs));
      if (this.#waiting.has(line)) this.#joinTurn(nowMs);
      this.#closeIfIdle(line);
    });
  }

  /** Returns when the current turn started. */
  #joinTurn(nowMs: number): number {
    if (this.#turnStartMs !== undefined) return this.#turnStartMs;
    this.#clock.soon(this.#endTurn);
    this.#excessMs = Math.max(0, this.#excessMs - longTurns.share * (nowMs - this.#turnEndMs));
    return (this.#turnStartMs = nowMs);
  }

  readonly #endTurn = (): void => {
    for (const line of this.#waiting) this.#dropLate(line);
    for (const line of this.#bounded) this.#expireBound(line);
    const hasMore = this.#startWaiting();
    const nowMs = (this.#turnEndMs = this.#clock.monotonicMs());
    const turnMs = nowMs - (this.#turnStartMs ?? nowMs);
    if (turnMs > sendQueueLimits.turnMs) this.#excessMs = Math.min(longTurns.maxMs, this.#excessMs + turnMs);
    this.#turnStartMs = undefined;
    if (hasMore) this.#joinTurn(nowMs);
    else if (this.#waiting.size > 0 && !this.#isRetryScheduled) {
      this.#isRetryScheduled = true;
      this.#clock.after(retryMs, this.#retry);
    }
  };

  readonly #retry = (): void => {
    this.#isRetryScheduled = false;
    this.#joinTurn(this.#clock.monotonicMs());
  };

  /** Returns true if the time was up before all lines were empty or had full windows. */
  #startWaiting(): boolean {
    const untilMs = this.#clock.monotonicMs() + sendQueueLimits.turnMs;
    for (const line of this.#waiting) {
      const nowMs = this.#clock.monotonicMs();
      if (nowMs > untilMs) return true;
      const send = line.sends[line.head];
      if (send === undefined || !this.#hasRoom(line)) continue;
      this.#shift(line);
      if (this.#waiting.delete(line)) this.#waiting.add(line);
      this.#start(line, send, nowMs);
    }
    return false;
  }

  #dropLate(line: Line): void {
    const { lateMs, overloadedLateMs, overloadMs } = sendQueueLimits;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - (line.sends[line.head]?.arrivedMs ?? nowMs) > lateMs) {
      line.overloadedUntilMs = line.boundedUntilMs = nowMs + overloadMs;
      this.#bounded.add(line);
    }
    const oldestMs = nowMs - (nowMs < line.overloadedUntilMs ? overloadedLateMs : lateMs);
    for (
      let send = line.sends[line.head];
      send !== undefined && send.arrivedMs < oldestMs;
      send = line.sends[line.head]
    ) {
      this.#shift(line);
      this.#drop(send);
    }
    this.#closeIfIdle(line);
  }

  #expireBound(line: Line): void {
    if (this.#clock.monotonicMs() < line.boundedUntilMs) return;
    this.#bounded.delete(line);
    this.#closeIfIdle(line);
  }

  #shift(line: Line): void {
    line.head += 1;
    if (2 * line.head < line.sends.length) return;
    line.sends.splice(0, line.head);
    line.head = 0;
    if (line.sends.length === 0) this.#waiting.delete(line);
  }

  #drop(send: QueuedSend): void {
    this.#gateway.countLateSend();
    send.drop();
  }
}
