import { Reader, Writer } from '../../bytes/bytes.ts';
import { blockSlots, PendingMessages } from './pending-messages.ts';
import { runAtOnce, type Steps } from '../../runtime/steps.ts';
import type { Capture, CopyOnWrite } from '../copy-on-write.ts';
import { captureBlocks, captureTable } from './table-image.ts';

const initialCapacity = 1024;

/** The fields of a transaction at the time its message is first stored. */
interface OpenTransaction {
  readonly topic: string;
  /** When to first ask a producer for the transaction's outcome, in ms since 1970. */
  readonly checkMs: number;
  readonly startedMs: number;
  /** The CommitLog position and length of the message's record. */
  readonly position: number;
  readonly bytes: number;
}

/**
 * The table of open transactions, which is part of the replicated state. The uncommitted messages are kept in a `PendingMessages`
 * table. A message becomes due in that table when it is time to ask a producer for the transaction's outcome. This class adds
 * each transaction's start time and number of checks, which take another 12 bytes per transaction.
 */
export class OpenTransactions {
  readonly messages = new PendingMessages();
  #startedMs = new Float64Array(initialCapacity);
  #checks = new Uint32Array(initialCapacity);

  get end(): number {
    return this.messages.end;
  }
  get dirtyBlocks(): Set<number> {
    return this.messages.dirtyBlocks;
  }
  /** Only `messages` announces changes, so every method must change it before the other columns. */
  get blocks(): CopyOnWrite<number> {
    return this.messages.blocks;
  }

  startedAt(slot: number): number {
    return this.#startedMs[slot] ?? 0;
  }
  /** Returns how many times a producer has been asked for the outcome of the transaction in this table slot. */
  checksAt(slot: number): number {
    return this.#checks[slot] ?? 0;
  }

  /**
   * Opens a transaction for the message whose 16-byte id hash starts at `data[at]`. The caller must ensure that the transaction
   * is not already open.
   */
  open(data: Buffer, at: number, { checkMs, startedMs, ...half }: OpenTransaction): void {
    this.#fill(this.messages.add(data, at, { ...half, dueMs: checkMs }), startedMs, 0);
  }

  /** Records that a producer was asked for the transaction's outcome, and schedules the next check for the time `nextMs`. */
  checked(slot: number, nextMs: number): void {
    this.messages.reschedule(slot, nextMs);
    this.#checks[slot] = this.checksAt(slot) + 1;
  }

  /** Returns the table slots of up to `countMax` open transactions that started before the time `ms`. */
  startedBefore(ms: number, countMax: number): number[] {
    const slots: number[] = [];
    for (let slot = 0; slot < this.end && slots.length < countMax; slot++)
      if (this.startedAt(slot) < ms && this.messages.has(slot)) slots.push(slot);
    return slots;
  }

  /**
   * Encodes the transactions in the table slots [from, to). The result holds the length-prefixed output of
   * `PendingMessages.encode`, then the start times, then the check counts.
   */
  encode(from: number, to: number): Buffer {
    const messages = new Writer().bytes(this.messages.encode(from, to)).finish();
    return Buffer.concat([messages, this.#encodeColumns(from, to)]);
  }

  /** Captures the table, and returns the steps that produce the same bytes as `encode(0, end)`. */
  captureImage(capture: Capture): Steps<readonly Buffer[]> {
    const { end, blocks } = this;
    const messages = captureTable(this.messages, capture);
    const blockAt = captureBlocks(
      { end, blocks, encode: (from, to) => this.#encodeColumns(from, to) },
      capture,
    );
    return (function* () {
      const [head, rest] = yield* messages;
      const columns = Buffer.alloc(end * 12);
      for (let from = 0; from < end; from += blockSlots) {
        const block = blockAt(from / blockSlots);
        const checksStart = Math.min(blockSlots, end - from) * 8;
        block?.copy(columns, from * 8, 0, checksStart);
        block?.copy(columns, end * 8 + from * 4, checksStart);
        yield;
      }
      return [new Writer().varint(head.length + rest.length).finish(), head, rest, columns];
    })();
  }

  #encodeColumns(from: number, to: number): Buffer {
    const columns = Buffer.alloc((to - from) * 12);
    for (let slot = from; slot < to; slot++) {
      // Skip free slots, because their leftover values may differ between replicas.
      if (!this.messages.has(slot)) continue;
      columns.writeDoubleLE(this.startedAt(slot), (slot - from) * 8);
      columns.writeUInt32LE(this.checksAt(slot), (to - from) * 8 + (slot - from) * 4);
    }
    return columns;
  }

  /** Restores transactions from the output of `encode` into the table slots that start at `from`. Those slots must be free. */
  load(from: number, data: Buffer): void {
    runAtOnce(this.loadInSteps(from, data));
  }

  *loadInSteps(from: number, data: Buffer): Steps {
    const reader = new Reader(data);
    yield* this.messages.loadInSteps(from, reader.bytes());
    const columns = reader.raw(reader.remaining);
    const count = columns.length / 12;
    for (let i = 0; i < count; i++) {
      if (i % blockSlots === 0) yield;
      this.#fill(from + i, columns.readDoubleLE(i * 8), columns.readUInt32LE(count * 8 + i * 4));
    }
  }

  #fill(slot: number, startedMs: number, checks: number): void {
    if (slot >= this.#checks.length) this.#grow(slot);
    this.#startedMs[slot] = startedMs;
    this.#checks[slot] = checks;
  }

  #grow(slot: number): void {
    let capacity = this.#checks.length;
    while (capacity <= slot) capacity *= 2;
    const startedMs = new Float64Array(capacity);
    const checks = new Uint32Array(capacity);
    startedMs.set(this.#startedMs);
    checks.set(this.#checks);
    this.#startedMs = startedMs;
    this.#checks = checks;
  }
}
