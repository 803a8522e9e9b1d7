import type { Index, Output } from '../core/types.ts';

/**
 * The callback of a linearizable read, called once. It receives the read's commit index after that entry is applied, or undefined
 * if this node's leadership could not be confirmed.
 */
export type ReadReply = (index: Index | undefined) => void;

/**
 * Tracks linearizable reads. Each read first waits for the Raft core to confirm that this node leads, and then for the state
 * machine to apply the entries that were committed when the read started (R43).
 */
export class PendingReads {
  readonly #byToken = new Map<number, ReadReply>();
  #waitingForApply: { readonly index: Index; readonly reply: ReadReply }[] = [];
  #nextToken = 1;

  /** Registers a read and returns the token that identifies it to the core. */
  open(reply: ReadReply): number {
    const token = this.#nextToken++;
    this.#byToken.set(token, reply);
    return token;
  }

  resolve(result: Output['reads'][number], applied: Index): void {
    const reply = this.#byToken.get(result.token);
    if (reply === undefined) return;
    this.#byToken.delete(result.token);
    if (!result.ok) return reply(undefined);
    if (applied >= result.index) return reply(result.index);
    this.#waitingForApply.push({ index: result.index, reply });
  }

  applied(applied: Index): void {
    if (this.#waitingForApply.length === 0) return;
    const waiting = this.#waitingForApply;
    this.#waitingForApply = waiting.filter((entry) => entry.index > applied);
    for (const entry of waiting) if (entry.index <= applied) entry.reply(entry.index);
  }

  failAll(): void {
    const replies = [...this.#byToken.values(), ...this.#waitingForApply.map(({ reply }) => reply)];
    this.#byToken.clear();
    this.#waitingForApply = [];
    for (const reply of replies) reply(undefined);
  }
}
