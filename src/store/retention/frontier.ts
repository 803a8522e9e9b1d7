/** Returns a message's position or store time, or undefined if the message cannot be read. */
export type KeyAt = (offset: number) => Promise<number | undefined>;

/**
 * Finds the first message of a queue whose key has reached a limit. Keys never decrease within a queue. Each search continues from
 * the previous result, so it reads nothing until the limit passes another message.
 */
export class Frontier {
  #limit = -Infinity;
  #offset = 0;
  /** The key of the message at `#offset`, if it is known. */
  #key: number | undefined;

  /**
   * Returns the offset in [from, end] below which all keys are less than `limit`. An unreadable message counts as below the limit
   * only if a later message is.
   */
  async find(limit: number, [from, end]: readonly [number, number], keyAt: KeyAt): Promise<number> {
    if (limit < this.#limit || from > this.#offset) this.#moveTo(from);
    this.#limit = limit;
    if (limit > (this.#key ?? -Infinity)) await this.#search(end, keyAt);
    return Math.min(this.#offset, end);
  }

  /** Whether an earlier search has shown that the message at `offset` has reached the limit. */
  hasReached(limit: number, offset: number): boolean {
    return offset === this.#offset && this.#key !== undefined && this.#key >= limit;
  }

  /** The result is usually near, and distant reads are expensive, so an exponential search precedes the binary search. */
  async #search(end: number, keyAt: KeyAt): Promise<void> {
    let high: { readonly offset: number; readonly key?: number | undefined } = { offset: end };
    for (let step = 1, offset = this.#offset - 1; offset < high.offset - 1; step *= 2) {
      offset = Math.min(offset + step, end - 1);
      const key = await keyAt(offset);
      if (key === undefined) continue;
      if (key < this.#limit) this.#moveTo(offset + 1);
      else high = { offset, key };
    }
    while (this.#offset < high.offset) {
      const offset = Math.floor((this.#offset + high.offset) / 2);
      const key = await keyAt(offset);
      if (key !== undefined && key < this.#limit) this.#moveTo(offset + 1);
      else high = { offset, key };
    }
    this.#key = high.key;
  }

  #moveTo(offset: number): void {
    this.#offset = offset;
    this.#key = undefined;
  }
}
