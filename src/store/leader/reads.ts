import { refused, type Outcome } from '../../errors/outcome.ts';
import type { Refusals } from '../../metrics/refusals.ts';
import type { Reply } from '../api.ts';
import { notLeader } from './refusals.ts';
import { Counts, type Quota } from '../quota.ts';
import type { Quotas } from './quotas.ts';

/**
 * How long a read may wait for the leader to confirm its leadership. A leader that has lost its majority usually steps down much
 * sooner.
 */
const timeoutMs = 5000;
/** The reads that share a confirmation are served in one turn of the event loop. */
const readsPerConfirmation = 1024;
const unconfirmed = refused('NOT_LEADER', 'leadership could not be confirmed for a read');

/**
 * Confirms that this broker was the leader at or after the time of the call. Replies with true once every entry committed by that
 * time has been applied, or with false if leadership could not be confirmed.
 */
export type ConfirmLeadership = (reply: (confirmed: boolean) => void) => void;

interface ReadProcessorOptions {
  readonly confirm: ConfirmLeadership;
  /** A clock in ms that never goes back. */
  readonly clock: () => number;
  readonly quotas: Quotas;
  readonly refusals: Refusals;
}

interface WaitingRead {
  readonly topic: string;
  readonly untilMs: number;
  respond(): void;
  fail(outcome: Outcome<never>): void;
}

/**
 * Serves linearizable reads from the applied state. A leader may have been deposed without noticing, so every read waits for a
 * leadership confirmation (R42). One confirmation is in flight at a time, and the reads that arrive in the meantime share the
 * next confirmation.
 */
export class ReadProcessor {
  readonly #options: ReadProcessorOptions;
  /** The reads that wait for the leadership confirmation that is currently in flight. */
  #inFlight: readonly WaitingRead[] = [];
  /** The reads that arrived after the current leadership confirmation started, and must therefore wait for the next one. */
  #waiting: WaitingRead[] = [];
  readonly #counts = new Counts();
  readonly #quota: Quota;
  #isConfirming = false;
  #closed = false;

  constructor(options: ReadProcessorOptions) {
    this.#options = options;
    this.#quota = options.quotas.track('reads', this.#counts);
  }

  /** The number of reads that are waiting for a leadership confirmation. */
  get size(): number {
    return this.#inFlight.length + this.#waiting.length;
  }

  /** Replies with the result of `query` once leadership is confirmed, or with NOT_LEADER if it cannot be confirmed. */
  read<T>(reply: Reply<T>, query: () => Outcome<T>): void {
    this.readTopic('', reply, query);
  }

  /** Like `read`, for the requests of producers and consumers, which count against their topic's share. */
  readTopic<T>(topic: string, reply: Reply<T>, query: () => Outcome<T>): void {
    const { clock, refusals } = this.#options;
    if (this.#closed) return reply(notLeader);
    const refusal = this.#quota.refusal(topic);
    if (refusal !== undefined) {
      refusals.count('reads');
      return reply(refusal);
    }
    this.#counts.add(topic, 1);
    this.#waiting.push({ topic, untilMs: clock() + timeoutMs, respond: () => reply(query()), fail: reply });
    this.#requestConfirmation();
  }

  /** Fails the reads that have timed out. */
  tick(): void {
    if (this.size === 0) return;
    const nowMs = this.#options.clock();
    const isLate = (read: WaitingRead): boolean => read.untilMs <= nowMs;
    const late = [...this.#inFlight, ...this.#waiting].filter(isLate);
    this.#inFlight = this.#inFlight.filter((read) => !isLate(read));
    this.#waiting = this.#waiting.filter((read) => !isLate(read));
    this.#release(late);
    for (const read of late) read.fail(unconfirmed);
  }

  resign(): void {
    this.#closed = true;
    const open = [...this.#inFlight, ...this.#waiting];
    this.#inFlight = [];
    this.#waiting = [];
    for (const read of open) read.fail(notLeader);
  }

  #release(reads: readonly WaitingRead[]): void {
    for (const { topic } of reads) this.#counts.add(topic, -1);
  }

  #requestConfirmation(): void {
    if (this.#isConfirming || this.#waiting.length === 0) return;
    this.#isConfirming = true;
    this.#inFlight = this.#waiting.splice(0, readsPerConfirmation);
    this.#options.confirm((confirmed) => this.#onConfirmation(confirmed));
  }

  #onConfirmation(confirmed: boolean): void {
    const inFlight = this.#inFlight;
    this.#inFlight = [];
    this.#isConfirming = false;
    this.#release(inFlight);
    for (const read of inFlight) {
      if (confirmed) read.respond();
      else read.fail(unconfirmed);
    }
    this.#requestConfirmation();
  }
}
