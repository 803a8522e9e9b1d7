import { done, refused, type Checked } from '../../errors/outcome.ts';
import type { DeviceTable } from '../../store/devices/device-table.ts';
import type { User } from '../../store/settings/access-codec.ts';
import type { DeviceRecord } from '../../store/settings/device-record.ts';
import type { UserSource } from './login.ts';
import type { Dependencies } from './rights.ts';

/** A device and its user at the time of a lookup. */
export interface FoundDevice {
  readonly record: DeviceRecord;
  readonly user: User | undefined;
  /** Whether the device has been deleted or imported with another password since the lookup. */
  readonly isReplaced: () => boolean;
}

/** A broker's users and devices. */
export interface AccountSource {
  readonly users: UserSource;
  /** Resolves to undefined if no device has this name. It never rejects. */
  readonly findDevice: (name: string) => Promise<Checked<FoundDevice | undefined>>;
  /** A device can only have been replaced if one of these values has changed. */
  readonly deviceVersions: Dependencies;
}

interface AccountTables {
  readonly users: UserSource;
  readonly devices: () => DeviceTable;
  /** Whether the broker group is new, and has not fetched all devices from the other broker groups yet. */
  readonly isSyncing: () => boolean;
}

export const devicesNotLoaded = refused(
  'NO_LEADER',
  "this broker has not loaded the cluster's devices yet; retry later",
);

/** Returns the accounts in the tables of this process. */
export function accountsIn({ users, devices, isSyncing }: AccountTables): AccountSource {
  return {
    users,
    deviceVersions: () => [devices(), devices().revision],
    findDevice(name) {
      const record = devices().find(name);
      if (record === undefined) return Promise.resolve(isSyncing() ? devicesNotLoaded : done(undefined));
      const isReplaced = (): boolean => devices().hasReplaced(record);
      return Promise.resolve(done({ record, user: users()?.get(record.user), isReplaced }));
    },
  };
}
