import { messageRecord } from '../../../model/message/message-record.ts';
import type { Reply, SendRequest, SendResult } from '../../api.ts';

type Records = Pick<SendRequest, 'records'>;

/**
 * Tracks the sends that the leader has accepted but not yet replied to. A send is identified by the id of its first message.
 * Unlike the dedup window, this class also covers the sends that are still waiting for their quota or for a log entry.
 */
export class PendingSends {
  readonly #counts = new Map<number, number>();

  /** Marks the send as in progress, and returns a wrapper for `reply` that removes the mark when it is called. */
  track(request: Records, reply: Reply<SendResult>): Reply<SendResult> {
    const key = keyOf(request);
    this.#counts.set(key, (this.#counts.get(key) ?? 0) + 1);
    return (outcome) => {
      const others = (this.#counts.get(key) ?? 1) - 1;
      if (others === 0) this.#counts.delete(key);
      else this.#counts.set(key, others);
      reply(outcome);
    };
  }

  /**
   * Whether a send with the same first message is in progress. Rare false positives occur, because only part of the id hash is
   * compared.
   */
  mayHave(request: Records): boolean {
    return this.#counts.has(keyOf(request));
  }
}

/**
 * Returns the map key for a send: the first 3 bytes of its first message's id hash. A Map stores such a small integer without
 * allocating. The request has not been validated yet, so the buffer may be too short, in which case the key is 0.
 */
function keyOf({ records }: Records): number {
  return records.length < messageRecord.fixedBytes ? 0 : records.readUIntLE(messageRecord.idHash, 3);
}
