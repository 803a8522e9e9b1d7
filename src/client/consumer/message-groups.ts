import { performance } from 'node:perf_hooks';
import type { HeldMessage } from './stock/held-message.ts';

/** Lets one message of each message group through at a time, in their order. */
export class MessageGroups<Out> {
  /** By message group: the message that was let through, and what waits behind it. */
  readonly #lines = new Map<string, HeldMessage<Out>[]>();
  /** By message group: when the lease of a message ended. That message comes again, and all that had come before then. */
  readonly #lostMs = new Map<string, number>();

  /**
   * `goes`: now. `waits`: `leave` or `lose` hands it out later. `isLate`: a message before it was lost, so it must not be handled
   * before it comes again.
   */
  enter(message: HeldMessage<Out>): 'goes' | 'waits' | 'isLate' {
    const { messageGroup, lot } = message;
    if (messageGroup === undefined) return 'goes';
    this.#forgetBefore(lot.sinceMs);
    if (lot.sinceMs <= (this.#lostMs.get(messageGroup) ?? 0)) return 'isLate';
    const line = this.#lines.get(messageGroup);
    if (line === undefined) this.#lines.set(messageGroup, [message]);
    else line.push(message);
    return line === undefined ? 'goes' : 'waits';
  }

  /** The message is done. Answers which one of its message group may go now. */
  leave(message: HeldMessage<Out>): HeldMessage<Out> | undefined {
    const { messageGroup = '' } = message;
    const line = this.#lines.get(messageGroup);
    if (line?.[0] !== message) return undefined;
    line.shift();
    if (line.length === 0) this.#lines.delete(messageGroup);
    return line[0];
  }

  /** The lease of the message has ended. Answers what has to come again after it, and which message may go now. */
  lose(message: HeldMessage<Out>): {
    readonly late: readonly HeldMessage<Out>[];
    readonly next?: HeldMessage<Out> | undefined;
  } {
    const { messageGroup = '' } = message;
    const line = this.#lines.get(messageGroup);
    const at = line?.indexOf(message) ?? -1;
    if (line === undefined || at < 0) return { late: [] };
    const lostMs = Math.min(message.untilMs, performance.now());
    this.#lostMs.delete(messageGroup);
    this.#lostMs.set(messageGroup, lostMs);
    const [, ...behind] = line.splice(at);
    line.push(...behind.filter(({ lot }) => lot.sinceMs > lostMs));
    if (line.length === 0) this.#lines.delete(messageGroup);
    const late = behind.filter(({ lot }) => lot.sinceMs <= lostMs);
    return { late, next: at === 0 ? line[0] : undefined };
  }

  waiting(): readonly HeldMessage<Out>[] {
    return [...this.#lines.values()].flatMap((line) => line.slice(1));
  }

  /** Messages are taken in the order in which they came: none will follow that came earlier. */
  #forgetBefore(sinceMs: number): void {
    for (const [messageGroup, lostMs] of this.#lostMs) {
      if (lostMs >= sinceMs) return;
      this.#lostMs.delete(messageGroup);
    }
  }
}
