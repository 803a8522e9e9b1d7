import { encodeStaleIds, maxPacketId } from '../../../model/mqtt/session-fields.ts';

const batchSize = 32;

/**
 * Releases packet ids before their first use after a restore. The client may still await the PUBREL of a lost message under any id,
 * and would discard a new QoS 2 message with that id as a duplicate (S48).
 */
export class StaleIds {
  /** How many more ids must be released and assigned in sequence, until every id has been released once. */
  #remaining: number;
  /** The next ids to assign. Each has been sent in a PUBREL. */
  readonly #batch: number[] = [];
  readonly #unconfirmed = new Set<number>();

  constructor(field: Buffer) {
    this.#remaining = field.readUInt16BE();
  }

  get field(): Buffer {
    return encodeStaleIds(this.#remaining);
  }

  get needsBatch(): boolean {
    return this.#remaining > 0 && this.#batch.length === 0;
  }

  get awaitsPubcomp(): boolean {
    return this.#unconfirmed.size > 0;
  }

  /** Reserves the next free ids after `lastId`. The caller sends a PUBREL for each. */
  nextBatch(lastId: number, freeIdAfter: (id: number) => number): readonly number[] {
    while (this.#batch.length < Math.min(batchSize, this.#remaining)) {
      const id = freeIdAfter(this.#batch.at(-1) ?? lastId);
      this.#batch.push(id);
      this.#unconfirmed.add(id);
    }
    return this.#batch;
  }

  confirm(id: number): void {
    this.#unconfirmed.delete(id);
  }

  /** Returns the next released id. If there is none, the caller skips past an unreleased id, so the count starts again. */
  take(): number | undefined {
    const id = this.#batch.shift();
    if (this.#remaining > 0) this.#remaining = id === undefined ? maxPacketId : this.#remaining - 1;
    return id;
  }
}
