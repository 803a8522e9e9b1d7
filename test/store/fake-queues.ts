import { writeU64 } from '../../src/bytes/u64.ts';
import { Units } from '../../src/commitlog/queues/units.ts';
import { consumeQueueUnit } from '../../src/commitlog/format/layout.ts';
import { assert } from '../../src/errors/flotilla-error.ts';
import { packRecord, isPack } from '../../src/model/message/pack/layout.ts';
import { PackedRecords } from '../../src/store/messages/packed-records.ts';
import type { QueueIndex } from '../../src/store/sources.ts';
import { messageRecord as M, messageView } from '../../src/model/message/message-record.ts';

/** Units in a file of the fake ConsumeQueues; a read ends with the file. */
const unitsPerFile = 4;

/** In-memory ConsumeQueues that check the contract of the real ones and guarantee nothing beyond it. */
export class FakeQueues implements QueueIndex {
  readonly #units = new Map<string, Buffer[]>();
  /** The offset below which units count as not in memory, by `topic/queue`. */
  readonly #released = new Map<string, number>();
  /** Units in files are read when this resolves. */
  gate: Promise<void> = Promise.resolve();
  flushes = 0;
  onFlush: () => void = () => undefined;

  append(topic: string, recordOffset: number, data: Buffer, at: number): void {
    const record = data.subarray(at, at + messageView.bytes(data, at));
    const queueId = messageView.queueId(record, 0);
    const queueOffset = messageView.queueOffset(record, 0);
    const units = this.#of(topic, queueId);
    assert(units.length === 0 || queueOffset <= units.length, `gap in ${topic}/${queueId} at ${queueOffset}`);
    const singles = isPack(record)
      ? Array.from({ length: record.readUInt32LE(packRecord.count) }, (_, i) =>
          new PackedRecords(record).record(i),
        )
      : [record];
    for (const [i, single] of singles.entries()) {
      const unit = Buffer.alloc(consumeQueueUnit.bytes);
      writeU64(unit, consumeQueueUnit.offset, recordOffset);
      unit.writeUInt32LE(record.length, consumeQueueUnit.size);
      single.copy(unit, consumeQueueUnit.tagHash, M.tagHash, M.tagHash + 8);
      units[queueOffset + i] = unit;
    }
  }
  evictedTo(_topic: string, _queueId: number, from: number): number {
    return from;
  }
  read(topic: string, queueId: number, from: number, maxUnits: number): Units | Promise<Units> {
    if (from < this.minOffset(topic, queueId)) return new Units(from, Buffer.alloc(0));
    const released = this.#released.get(`${topic}/${queueId}`) ?? 0;
    if (from >= released) return this.units(topic, queueId, from, maxUnits);
    const end = Math.min(from + maxUnits, released, from - (from % unitsPerFile) + unitsPerFile);
    return this.gate.then(() => this.units(topic, queueId, from, end - from));
  }
  /** Returns all units ever stored. Those of a deleted and recreated topic start at a later offset. */
  units(topic: string, queueId: number, from: number, maxUnits: number): Units {
    const units = this.#of(topic, queueId);
    const first = Math.max(
      from,
      units.findIndex((unit) => Buffer.isBuffer(unit)),
    );
    return new Units(first, Buffer.concat(units.slice(first, from + maxUnits)));
  }
  /** Evicts the current units from memory, as a restart does. */
  release(): void {
    for (const [key, units] of this.#units) this.#released.set(key, units.length);
  }
  distrusted: string[] = [];
  distrust(topic: string, queueId: number): void {
    this.distrusted.push(`${topic}/${queueId}`);
  }
  /** Position below which readers see nothing. */
  readableFrom = 0;
  advanceFloor(position: number): void {
    this.readableFrom = position;
  }
  skipTo(topic: string, queueId: number, offset: number): void {
    if (offset > this.#of(topic, queueId).length) this.#units.delete(`${topic}/${queueId}`);
  }
  maxOffset(topic: string, queueId: number): number {
    return this.#of(topic, queueId).length;
  }
  lacks(): boolean {
    return false;
  }
  /** First offset that is left, by `topic/queue`. */
  readonly kept = new Map<string, number>();
  minOffset(topic: string, queueId: number): number {
    return this.kept.get(`${topic}/${queueId}`) ?? 0;
  }
  drop(isGone: (topic: string) => boolean): void {
    for (const key of this.#units.keys()) {
      if (!isGone(key.slice(0, key.lastIndexOf('/')))) continue;
      this.#units.delete(key);
      this.#released.delete(key);
    }
  }
  abandon(): void {
    throw new Error('only a broker that stops abandons its queues');
  }

  async flush(): Promise<void> {
    await Promise.resolve();
    this.flushes += 1;
    this.onFlush();
  }
  #of(topic: string, queueId: number): Buffer[] {
    const key = `${topic}/${queueId}`;
    const units = this.#units.get(key) ?? [];
    this.#units.set(key, units);
    return units;
  }
}
