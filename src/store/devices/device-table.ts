import { Writer } from '../../bytes/bytes.ts';
import type { RowFormat, RowKey } from '../codecs/session-rows.ts';
import { RowTable } from '../row-table.ts';
import type { AccessTable } from '../settings/access.ts';
import {
  isTombstone,
  readDevice,
  supersedes,
  writeDevice,
  type DeviceRecord,
} from '../settings/device-record.ts';
import { partCount, partOf, RecordSums } from '../settings/record-sums.ts';

/** The row's `topic` names its hash bucket, and is never the name of a real topic. */
export type DeviceRow = DeviceRecord & RowKey;

/** The tombstones per hash bucket. Together they exceed the default of `limits.devices`, so deleting such a fleet drops none. */
export const tombstonesPerBucket = 4500;

const deviceFormat: RowFormat<DeviceRow> = {
  write: writeDevice,
  read: (reader) => rowOf(readDevice(reader)),
  sizeOf: () => 0,
};

function rowOf({ name, user, userCreatedMs, versionMs, sealedHash }: DeviceRecord): DeviceRow {
  return { topic: `#${partOf(name)}`, name, user, userCreatedMs, versionMs, sealedHash };
}

/**
 * The credentials of MQTT devices. They are kept apart from the users, because NameServers copy all users after each change and a
 * state image sorts them.
 */
export class DeviceTable extends RowTable<DeviceRow> {
  readonly sums = new RecordSums();
  /** The number of rows that are not tombstones. */
  count = 0;
  /** Increases with every change of a row. */
  revision = 0;
  /** Called when a device is deleted or gets another password. */
  onReplaced: ((name: string) => void) | undefined;
  readonly #access: AccessTable;
  readonly #tombstonesByBucket = new Map<string, Set<DeviceRow>>();
  /** The other rows, by their user's name and creation time. */
  readonly #byUser = new Map<string, Set<DeviceRow>>();

  constructor(access: AccessTable) {
    super(deviceFormat);
    this.#access = access;
  }

  bucket(part: number): ReadonlyMap<string, DeviceRow> {
    return this.of(`#${part}`);
  }

  /** Returns the row with this name, even if the device or its user is deleted. */
  stored(name: string): DeviceRow | undefined {
    return this.bucket(partOf(name)).get(name);
  }

  find(name: string): DeviceRow | undefined {
    const row = this.stored(name);
    return row !== undefined && this.exists(row) ? row : undefined;
  }

  /** Whether neither the device nor its user is deleted. */
  exists(row: DeviceRecord): boolean {
    const user = this.#access.records.get(row.user);
    return user?.deleted === false && user.stamp.ms === row.userCreatedMs;
  }

  /** Every import encrypts the hash with a new nonce, so a device that is deleted and imported again counts as replaced. */
  hasReplaced(old: DeviceRow): boolean {
    const row = this.get(old.topic, old.name);
    return row !== old && !isTombstone(old) && row?.sealedHash.equals(old.sealedHash) !== true;
  }

  /** Returns the names of the devices in another table that this table has replaced. */
  *replacedOf(before: DeviceTable): Iterable<string> {
    for (let part = 0; part < partCount; part++) {
      if (this.sums.isSame(part, before.sums.bytes)) continue;
      for (const row of before.bucket(part).values()) if (this.hasReplaced(row)) yield row.name;
    }
  }

  /** Returns up to `limit` devices of deleted users. A user that has not been synced yet does not count as deleted. */
  orphans(limit: number): readonly DeviceRow[] {
    const found: DeviceRow[] = [];
    for (const rows of this.#byUser.values())
      for (const row of rows) {
        if ((this.#access.records.get(row.user)?.stamp.ms ?? 0) <= row.userCreatedMs) break;
        if (found.push(row) === limit) return found;
      }
    return found;
  }

  merge(records: readonly DeviceRecord[]): void {
    for (const record of records) if (supersedes(record, this.stored(record.name))) this.set(rowOf(record));
    for (const tombstones of this.#tombstonesByBucket.values()) {
      if (tombstones.size <= tombstonesPerBucket) continue;
      const oldestFirst = [...tombstones].toSorted(
        (a, b) => a.versionMs - b.versionMs || (a.name < b.name ? -1 : 1),
      );
      for (const { topic, name } of oldestFirst.slice(0, -tombstonesPerBucket)) this.delete(topic, name);
    }
  }

  protected override replaced(old: DeviceRow | undefined, row: DeviceRow | undefined): void {
    this.revision += 1;
    if (old !== undefined) this.#index(old, -1);
    if (row !== undefined) this.#index(row, 1);
    if (old !== undefined && this.hasReplaced(old)) this.onReplaced?.(old.name);
  }

  #index(row: DeviceRow, sign: 1 | -1): void {
    const writer = new Writer({ capacity: 256 });
    writeDevice(writer, row);
    this.sums.toggle(row.name, writer.finish());
    if (!isTombstone(row)) this.count += sign;
    const [index, key] = isTombstone(row)
      ? [this.#tombstonesByBucket, row.topic]
      : [this.#byUser, `${row.user} ${row.userCreatedMs}`];
    const rows = index.get(key) ?? new Set<DeviceRow>();
    if (sign > 0) index.set(key, rows.add(row));
    else if (rows.delete(row) && rows.size === 0) index.delete(key);
  }
}
