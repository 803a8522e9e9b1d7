import { FlotillaError } from '../../../errors/flotilla-error.ts';
import { done, type Outcome } from '../../../errors/outcome.ts';
import { savedFormat, type SessionRow } from '../../codecs/session-rows.ts';
import { copyRoomBytes } from '../../limits.ts';
import { QueueReader } from '../../queues/queue-reader.ts';
import type { TopicState } from '../../topics/topics.ts';
import { commandBytes, transact } from '../commits/transact.ts';
import type { Transaction, TransactionDeps } from '../commits/transaction.ts';

/** The oldest messages of an offline session, which exceed the limit. The session continues at `position`. */
export interface Overflow {
  readonly row: SessionRow;
  readonly position: number;
  readonly count: number;
}

/** Upper bounds on the log bytes of a `saveMessage` command apart from its record, and of an offset. */
const saveBytes = 320;
const offsetBytes = 8;
const batchBytesMax = 256 * 1024;
/** The state snapshot of every segment repeats the saved messages, so their table must be smaller on a small volume. */
const roomShare = 1 / 256;
const tableBytesMin = 512 * 1024;

/** Commits the decisions of a sweep, in log entries of bounded size. Every method rejects if an entry is not committed. */
export class SweepWriter {
  readonly #deps: TransactionDeps;
  readonly #topic: TopicState;
  readonly #name: string;
  readonly #tableBytes: number;
  readonly #entryBytes: number;
  readonly #batchBytes: number;

  constructor(deps: TransactionDeps, topic: TopicState, roomBytes: number) {
    this.#tableBytes = Math.max(tableBytesMin, roomBytes * roomShare);
    this.#deps = deps;
    this.#topic = topic;
    this.#name = topic.config.name;
    this.#entryBytes = deps.context.limits.maxEntryBytes - copyRoomBytes;
    this.#batchBytes = Math.max(commandBytes, Math.min(batchBytesMax, this.#entryBytes));
  }

  async advance(wanted: number, blockedBy: string): Promise<void> {
    const fence = this.#deps.projection.fenceOf(this.#topic);
    await this.#commit(Buffer.byteLength(blockedBy), (transaction) => {
      const offset = Math.min(wanted, fence.limit);
      fence.proposed = Math.max(fence.proposed, offset);
      transaction.sweep({ kind: 'sweepSessions', topic: this.#name, offset, blockedBy });
    });
  }

  /** Saves the messages at the ascending offsets. Returns the first offset that does not fit, or Infinity. */
  async save(offsets: readonly number[]): Promise<number> {
    const { saved } = this.#deps.context.state.sessions;
    let left = offsets.filter((offset) => saved.recordAt(this.#name, offset) === undefined);
    while (left.length > 0) {
      const { records, bytes } = await this.#readBatch(left);
      if (records.size === 0) break;
      await this.#commit(bytes, (transaction) => {
        for (const [offset, record] of records)
          transaction.sweep({ kind: 'saveMessage', topic: this.#name, offset, record });
      });
      left = left.slice(records.size);
    }
    return left[0] ?? Infinity;
  }

  async release(unneeded: readonly number[]): Promise<void> {
    for (const offsets of this.#batches(unneeded, offsetBytes))
      await this.#commit(offsets.length * offsetBytes, (transaction) =>
        transaction.sweep({ kind: 'dropSaved', topic: this.#name, offsets }),
      );
  }

  /** Advances the sessions, except those that have changed since the sweep read them, for example by reconnecting. */
  async drop(overflows: readonly Overflow[]): Promise<void> {
    for (const batch of this.#batches(overflows, commandBytes)) {
      let written: readonly Overflow[] = [];
      await this.#commit(batch.length * commandBytes, (transaction) => {
        written = batch.filter(({ row }) => transaction.session(row.name) === row);
        for (const { row, position } of written)
          transaction.write({ kind: 'changeSession', position, ...transaction.keyOf(row.name) });
      });
      for (const { row, count } of written)
        this.#deps.context.discards.record({
          topic: this.#name,
          reader: row.name,
          reason: 'offline-limit',
          count,
        });
    }
  }

  /** Reads the leading messages that fit both in one log entry and in the table. */
  async #readBatch(offsets: readonly number[]): Promise<{ records: Map<number, Buffer>; bytes: number }> {
    const { context } = this.#deps;
    const { saved } = context.state.sessions;
    const quota = context.quotas.saved;
    const tableBytesMax = Math.min(this.#tableBytes, saved.bytes + quota.bytes.room(this.#name));
    const records = new Map<number, Buffer>();
    let [bytes, tableBytes] = [0, saved.bytes];
    const queue = { topic: this.#topic, queueId: this.#topic.firstQueue };
    await new QueueReader(context).each(queue, offsets, (offset, record) => {
      tableBytes += savedFormat.sizeOf({ topic: this.#name, name: '', offset, record });
      const fits =
        tableBytes <= tableBytesMax &&
        records.size < quota.rows.room(this.#name) &&
        bytes + record.length <= (records.size === 0 ? this.#entryBytes : this.#batchBytes);
      // The reader omits a message that was trimmed during the read. The next sweep counts it as lost.
      if (!fits || offset !== offsets[records.size]) return false;
      records.set(offset, Buffer.from(record));
      bytes += saveBytes + record.length;
      return true;
    });
    return { records, bytes };
  }

  *#batches<T>(items: readonly T[], itemBytes: number): Iterable<readonly T[]> {
    const size = Math.floor(this.#batchBytes / itemBytes);
    for (let at = 0; at < items.length; at += size) yield items.slice(at, at + size);
  }

  async #commit(bytes: number, write: (transaction: Transaction) => void): Promise<void> {
    const run = (transaction: Transaction): Outcome<null> => {
      // The topic may have been deleted and created again.
      if (transaction.topic === this.#topic) write(transaction);
      return done(null);
    };
    const outcome = await new Promise<Outcome<null>>((resolve) =>
      transact(this.#deps, { topic: this.#name, bytes: commandBytes + bytes, run }, resolve),
    );
    if (outcome.kind !== 'done')
      throw new FlotillaError('CLOSED', `the sweep was interrupted: ${outcome.message}`);
  }
}
