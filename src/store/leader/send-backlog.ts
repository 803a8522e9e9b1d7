import type { SendRequest } from '../api.ts';
import type { Share } from '../share.ts';
import { FairQueue, type Place } from './fair-queue.ts';
import { KeyedHeap } from './keyed-heap.ts';

/** How long a producer's send may wait. The times refer to the leader's `elapsedMs`. */
export interface SendTiming {
  readonly arrivedMs: number;
  /** When the sender stops waiting for the response, or Infinity if the send must be stored regardless. */
  readonly expiresAtMs: number;
  /** When the sender's current attempt times out. A sender that retries may wait for longer. */
  readonly respondByMs: number;
  /** Whether the sender prefers waiting to a refusal. */
  readonly isPatient: boolean;
}

export function timingOf(
  { timeoutMs = Infinity, holdMs }: Pick<SendRequest, 'timeoutMs' | 'holdMs'>,
  arrivedMs: number,
): SendTiming {
  return {
    arrivedMs,
    expiresAtMs: arrivedMs + timeoutMs,
    respondByMs: arrivedMs + (holdMs ?? timeoutMs),
    isPatient: holdMs !== undefined || timeoutMs === Infinity,
  };
}

export interface QueuedSend {
  readonly bytes: number;
  readonly share: Share;
  readonly timing: SendTiming;
}

/** How long a backlog must last before it counts as overload, and how long a send then waits before it is shed. */
export const waitMsMin = 500;
/** A backlog must also last for this multiple of the commit latency, so that a slow sync alone never causes a refusal. */
const overloadCommits = 2;
/** Under overload, a send is shed unless this multiple of the commit latency remains before its attempt times out. */
const reserveCommits = 2;
/** The cost of a send apart from its bytes. It corresponds to one request's share of a full log entry. */
const overheadBytes = 2048;

/** Holds the sends that the log cannot keep up with, shares the log fairly among their topics, and selects the sends to shed. */
export class SendBacklog<T extends QueuedSend> {
  readonly #queue = new FairQueue<T>(({ bytes }) => bytes + overheadBytes);
  /** The key of each topic's line for patient sends. In one line with the others, they would keep those waiting until they are shed. */
  readonly #patientKeys = new WeakMap<Share, object>();
  readonly #byDeadline = new KeyedHeap<Place<T>>();
  /** The impatient sends that are not the newest of their line. */
  readonly #byArrival = new KeyedHeap<Place<T>>();
  /** When the backlog began. */
  #sinceMs = 0;
  /** Shedding may empty the backlog, which does not end the overload if it returns before this time. */
  #overloadedUntilMs = -Infinity;

  get size(): number {
    return this.#queue.size;
  }

  add(send: T, nowMs: number): void {
    if (this.size === 0 && nowMs > this.#overloadedUntilMs) this.#sinceMs = nowMs;
    const place = this.#queue.add(this.#keyOf(send), send);
    const { previous } = place;
    this.#byDeadline.set(place, send.timing.respondByMs);
    if (previous !== undefined && !send.timing.isPatient)
      this.#byArrival.set(previous, previous.item.timing.arrivedMs);
  }

  peek(): T | undefined {
    return this.#queue.peek()?.item;
  }

  /** Removes the send that `peek` has returned. */
  shift(): void {
    const place = this.#queue.peek();
    if (place === undefined) return;
    this.#queue.serve(place);
    this.#delete(place);
  }

  /** Whether one topic, or any topic, has sends here. */
  has(share?: Share): boolean {
    return share === undefined
      ? this.size > 0
      : this.#keysOf(share).some((key) => this.#queue.oldest(key) !== undefined);
  }

  /** Removes and returns the sends of one topic, or of all topics, that had arrived by `untilMs`. */
  remove(untilMs: number, share?: Share): T[] {
    return (share === undefined ? [...this.#queue.keys()] : this.#keysOf(share)).flatMap((key) =>
      this.#drain(() => {
        const place = this.#queue.oldest(key);
        return place !== undefined && place.item.timing.arrivedMs <= untilMs ? place : undefined;
      }),
    );
  }

  /**
   * Removes and returns the sends to refuse. Only the topics that exceed their share have long lines, so they lose their oldest sends.
   * @param commitMs the current commit latency
   */
  shed(nowMs: number, commitMs: number): T[] {
    const overloadMs = Math.max(waitMsMin, overloadCommits * commitMs);
    if (nowMs - this.#sinceMs <= overloadMs) return [];
    const waitMs = Math.max(waitMsMin, commitMs);
    const sends = [
      ...this.#drain(() => this.#byDeadline.peek(nowMs + reserveCommits * commitMs)),
      ...this.#drain(() => this.#byArrival.peek(nowMs - waitMs)),
    ];
    if (sends.length > 0) this.#overloadedUntilMs = nowMs + overloadMs;
    return sends;
  }

  #drain(next: () => Place<T> | undefined): T[] {
    const sends: T[] = [];
    for (let place = next(); place !== undefined; place = next()) {
      this.#delete(place);
      sends.push(place.item);
    }
    return sends;
  }

  #delete(place: Place<T>): void {
    if (place.next === undefined && place.previous !== undefined) this.#byArrival.delete(place.previous);
    this.#byArrival.delete(place);
    this.#byDeadline.delete(place);
    this.#queue.delete(place);
  }

  #keysOf(share: Share): object[] {
    const patient = this.#patientKeys.get(share);
    return patient === undefined ? [share] : [share, patient];
  }

  #keyOf({ share, timing }: T): object {
    if (!timing.isPatient) return share;
    const key = this.#patientKeys.get(share) ?? {};
    this.#patientKeys.set(share, key);
    return key;
  }
}
