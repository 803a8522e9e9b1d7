import { mark } from '../../marks/marks.ts';
import type { CounterReport } from './disk-counter.ts';
import type { Message, Output, Seq, StorageOp, TransferResult } from './types.ts';

interface Held {
  readonly needSeq: Seq;
  readonly message: Message;
}

/**
 * Collects the Raft core's outgoing messages, storage operations and results until the next `RaftCore.drain` call. A message that
 * depends on a disk write is held back until that write is durable (I9).
 */
export class Effects {
  readonly storage: StorageOp[] = [];
  messages: Message[] = [];
  readonly reads: Output['reads'][number][] = [];
  readonly transfers: TransferResult[] = [];
  #held: Held[] = [];

  send(message: Message): void {
    this.messages.push(message);
  }

  /** Delays a message until storage operation `needSeq` is durable. Replaces any delayed message of the same kind to the same peer. */
  hold(needSeq: Seq, message: Message): void {
    this.#held = this.#held.filter((h) => h.message.kind !== message.kind || h.message.to !== message.to);
    this.#held.push({ needSeq, message });
  }

  /**
   * Sends the messages whose writes are durable. They get the sender's current disk counters, because a peer that has seen newer ones
   * meanwhile would take the disk for rolled back, and ignore its vote (R78).
   */
  release(
    writtenSeq: Seq,
    sender: { readonly counterFields: { counters: CounterReport } | undefined },
  ): void {
    if (this.#held.length === 0) return;
    for (const held of this.#held) {
      if (held.needSeq > writtenSeq) continue;
      mark('heldUntilDurable');
      const { message } = held;
      this.messages.push(message.counters === undefined ? message : { ...message, ...sender.counterFields });
    }
    this.#held = this.#held.filter((held) => held.needSeq > writtenSeq);
  }

  /**
   * Drops the messages that are still waiting for a disk write. Called when the term changes. Dropping them is safe, because the
   * network could have lost them too.
   */
  dropHeld(): void {
    this.#held = [];
  }

  /**
   * Drops a leader's unsent messages when the leader steps down. Appends must be dropped because they refer to entries by index,
   * and the next leader may replace those entries. Heartbeats must be dropped because they would delay the next election (R15).
   */
  dropLeaderMessages(): void {
    this.messages = this.messages.filter(
      (m) => m.kind !== 'append' && m.kind !== 'heartbeat' && m.kind !== 'installFloor',
    );
  }

  /**
   * Drops all unsent messages after a disk failure (S15). Read results are kept, so that callers that are waiting for a
   * linearizable read still receive a result.
   */
  dropMessages(): void {
    this.messages = [];
    this.dropHeld();
  }
}

const none: readonly never[] = [];

/** Empties the list and returns its items. Allocates nothing if the list is empty, which is the usual case on an idle node. */
export function takeAll<T>(list: T[]): readonly T[] {
  return list.length === 0 ? none : list.splice(0);
}
