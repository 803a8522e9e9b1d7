import { messageRecord } from '../../../model/message/message-record.ts';
import type { SendRequest } from '../../api.ts';
import { DedupWindow } from '../../messages/dedup-window.ts';

/** The minimum time for which the leader remembers a send that it redirected to another broker group. The maximum is twice as long. */
export const rememberedMs = 60_000;
/**
 * The maximum number of redirected sends that the leader remembers per minute. At this limit, it stops redirecting until the next
 * minute.
 */
const idsMax = 1 << 19;

/**
 * Remembers which sends the leader redirected to other broker groups in the current and the previous minute. A send is identified
 * by the id of its first message.
 */
export class RedirectedSends {
  readonly #clock: () => number;
  #minutes: readonly DedupWindow[] = [];
  #minuteEndsMs = 0;
  #count = 0;

  constructor(clock: () => number) {
    this.#clock = clock;
  }

  /** The total number of sends redirected so far. */
  get count(): number {
    return this.#count;
  }

  /**
   * Records that a send is being redirected. Returns false if this minute's limit is reached, in which case the caller must not
   * redirect it.
   */
  add({ records }: Pick<SendRequest, 'records'>): boolean {
    if (this.#minutes.length === 0) this.#rotate();
    const [young] = this.#minutes;
    if (young === undefined || young.end - young.first >= idsMax) return false;
    young.push(records, messageRecord.idHash, 0, this.#count);
    this.#count += 1;
    return true;
  }

  /**
   * Whether the leader recently redirected this send to another broker group.
   * @param since a value that `count` had earlier; only the redirects made since then are considered
   */
  has({ records }: Pick<SendRequest, 'records'>, since = 0): boolean {
    for (const ids of this.#minutes) {
      const slot = ids.find(records, messageRecord.idHash);
      if (slot >= 0) return ids.queueOffsetAt(slot) >= since;
    }
    return false;
  }

  /** Discards the older of the two one-minute windows of redirected sends when the current minute ends. Called about every 50 ms. */
  tick(): void {
    if (this.#minutes.length > 0 && this.#clock() >= this.#minuteEndsMs) this.#rotate();
  }

  #rotate(): void {
    const [before] = this.#minutes;
    this.#minuteEndsMs = this.#clock() + rememberedMs;
    const isOver = before !== undefined && before.end === before.first;
    this.#minutes = isOver ? [] : [new DedupWindow(idsMax), ...this.#minutes.slice(0, 1)];
  }
}
