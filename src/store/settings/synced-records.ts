import { assert } from '../../errors/flotilla-error.ts';
import { partCount, partOf, RecordSums } from './record-sums.ts';
import { compareVersions, type RecordVersion } from './version.ts';
import { CopyOnWrite } from '../copy-on-write.ts';

/**
 * A record that is synced between all broker groups. A deleted record is kept as a tombstone, because an older copy from another
 * broker group would otherwise restore it.
 */
export interface SyncedRecord {
  readonly name: string;
  /** The version of the record's creation, last replacement or deletion. */
  readonly stamp: RecordVersion;
  readonly deleted: boolean;
}

/** Defines how records of one kind are encoded and merged. */
export interface RecordForm<R extends SyncedRecord> {
  /** Encodes a record. Equal records must encode to equal bytes. */
  encode(record: R): Buffer;
  /**
   * Merges two copies of a record, keeping the newer value of each part. The operation must be commutative, associative and
   * idempotent.
   */
  merge(a: R, b: R): R;
}

/**
 * The maximum number of tombstones (deleted records) that a table keeps. If a broker group is offline for more deletions than
 * this, its outdated copy of a deleted record may bring that record back.
 */
const deletedMax = 10_000;

/** A table of named records that is synced between broker groups. Two tables are equal if they have merged the same records. */
export class SyncedRecords<R extends SyncedRecord> {
  readonly copyOnWrite = new CopyOnWrite<string>();
  readonly #form: RecordForm<R>;
  readonly #deletedMax: number;
  readonly #parts: readonly Map<string, R>[] = Array.from({ length: partCount }, () => new Map());
  readonly #sums = new RecordSums();
  #deleted = 0;

  constructor(form: RecordForm<R>, options: { readonly deletedMax?: number } = {}) {
    this.#form = form;
    this.#deletedMax = options.deletedMax ?? deletedMax;
  }

  get sums(): Buffer {
    return this.#sums.bytes;
  }

  get(name: string): R | undefined {
    return this.#part(partOf(name)).get(name);
  }

  /** Returns the records sorted by the UTF-16 code units of their names, so that every replica has the same order. */
  sorted(): readonly R[] {
    return this.all().toSorted((a, b) => (a.name < b.name ? -1 : 1));
  }

  /**
   * Returns the records in the hash bucket `part`. Returns an empty array if `sums`, the checksums of another broker group's
   * table, shows that the bucket is equal in both tables.
   */
  differing(part: number, sums: Buffer): readonly R[] {
    return this.#sums.isSame(part, sums) ? [] : [...this.#part(part).values()];
  }

  /** Whether merging the record would change the table. */
  isChangedBy(record: R): boolean {
    return this.#merged(record) !== undefined;
  }

  /** Merges the record into the table. Returns the names of the records that changed or were evicted. */
  merge(record: R): readonly string[] {
    const merged = this.#merged(record);
    if (merged === undefined) return [];
    this.put(merged);
    return [record.name, ...this.#forgetOldest()];
  }

  /** Replaces the existing record, regardless of versions. */
  put(record: R): void {
    this.remove(record.name);
    this.#part(partOf(record.name)).set(record.name, record);
    this.#sums.toggle(record.name, this.#form.encode(record));
    if (record.deleted) this.#deleted += 1;
  }

  /** Removes the record without leaving a tombstone. */
  remove(name: string): void {
    this.copyOnWrite.beforeChange(name);
    const known = this.get(name);
    if (known === undefined) return;
    this.#part(partOf(name)).delete(name);
    this.#sums.toggle(name, this.#form.encode(known));
    if (known.deleted) this.#deleted -= 1;
  }

  /** The order differs between replicas. */
  all(): readonly R[] {
    return new Array<R>().concat(...this.#parts.map((part) => [...part.values()]));
  }

  #part(number: number): Map<string, R> {
    const part = this.#parts[number];
    assert(part !== undefined, `a table has no part ${number}`);
    return part;
  }

  #merged(record: R): R | undefined {
    const known = this.get(record.name);
    if (known === undefined) return record;
    const merged = this.#form.merge(known, record);
    return this.#form.encode(merged).equals(this.#form.encode(known)) ? undefined : merged;
  }

  #forgetOldest(): readonly string[] {
    if (this.#deleted <= this.#deletedMax) return [];
    let oldest: R | undefined;
    for (const record of this.all())
      if (record.deleted && (oldest === undefined || isOlder(record, oldest))) oldest = record;
    if (oldest === undefined) return [];
    this.remove(oldest.name);
    return [oldest.name];
  }
}

function isOlder(a: SyncedRecord, b: SyncedRecord): boolean {
  const order = compareVersions(a.stamp, b.stamp);
  return order === 0 ? a.name < b.name : order < 0;
}
