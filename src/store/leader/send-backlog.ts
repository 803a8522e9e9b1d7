import type { SendRequest } from '../api.ts';
import type { Share } from '../share.ts';
import { FairQueue } from './fair-queue.ts';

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
const waitMsMin = 500;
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
  /** When the backlog began. */
  #sinceMs = 0;
  /** Shedding may empty the backlog, which does not end the overload if it returns before this time. */
  #overloadedUntilMs = -Infinity;

  get size(): number {
    return this.#queue.size;
  }

  add(send: T, nowMs: number): void {
    if (this.size === 0 && nowMs > this.#overloadedUntilMs) this.#sinceMs = nowMs;
    this.#queue.add(this.#keyOf(send), send);
  }

  peek(): T | undefined {
    return this.#queue.peek();
  }

  shift(): void {
    this.#queue.shift();
  }

  /** Removes and returns the sends of one topic, or of all topics. */
  remove(share?: Share): T[] {
    return this.#queue.remove((send) => share === undefined || send.share === share);
  }

  /**
   * Removes and returns the sends to refuse. Only the topics that exceed their share have long lines, so they lose their oldest sends.
   * @param commitMs the current commit latency
   */
  shed(nowMs: number, commitMs: number): T[] {
    const overloadMs = Math.max(waitMsMin, overloadCommits * commitMs);
    if (nowMs - this.#sinceMs <= overloadMs) return [];
    const waitMs = Math.max(waitMsMin, commitMs);
    const sends = this.#queue.remove(
      ({ timing: { arrivedMs, respondByMs, isPatient } }, length) =>
        respondByMs < nowMs + reserveCommits * commitMs ||
        (!isPatient && length > 1 && nowMs - arrivedMs > waitMs),
    );
    if (sends.length > 0) this.#overloadedUntilMs = nowMs + overloadMs;
    return sends;
  }

  #keyOf({ share, timing }: T): object {
    if (!timing.isPatient) return share;
    const key = this.#patientKeys.get(share) ?? {};
    this.#patientKeys.set(share, key);
    return key;
  }
}
