import { isDeepStrictEqual } from 'node:util';
import { done, refused, type Checked } from '../../../errors/outcome.ts';
import {
  devicesNotLoaded,
  type AccountSource,
  type FoundDevice,
} from '../../../gateway/access/account-source.ts';
import { deviceLimits } from '../../../model/identity/devices.ts';
import { systemClock } from '../../../runtime/clock.ts';
import type { User } from '../../../store/settings/access-codec.ts';
import type { ReplicatedState } from '../../../store/state.ts';
import type { Store } from '../../../store/store.ts';
import { method } from '../link/link.ts';
import type { CoreLink, Workers } from '../link/sides.ts';

interface AccountsDelta {
  /** Increases with every delta, which orders the deltas and the lookups. */
  readonly version: number;
  readonly areUsersLoaded: boolean;
  /** The changed users by name. A deleted user is undefined. */
  readonly users: readonly (readonly [string, User | undefined])[];
  readonly replacedDevices: readonly string[];
}

interface Lookup extends Omit<FoundDevice, 'isReplaced'> {
  /** The last delta before the lookup. */
  readonly version: number;
}

const accountsChanged = method<[delta: AccountsDelta]>('accountsChanged');
const findDevice = method<[name: string], Checked<Lookup | undefined>>('findDevice');

/** Whether the users count as loaded also depends on the other broker groups, and can therefore change without a log entry. */
const checkEveryMs = 250;
/** A client can use a change as soon as it has the response, which may be before the event loop has read the change. */
const currentWithinMs = 1;
const lookupsMax = 20_000;
const busy = refused('OVERLOADED', 'too many devices are logging in at this broker; retry later');

type Tables = Pick<ReplicatedState, 'access' | 'devices'>;

/** Collects the changes of a store's users and devices. */
class AccountChanges {
  readonly users = new Set<string>();
  readonly devices: string[] = [];
  #tables: Tables;

  constructor(tables: Tables) {
    this.#tables = tables;
    this.#listen();
  }

  /** Adds the differences if a snapshot has replaced the tables. */
  follow(tables: Tables): void {
    if (tables === this.#tables) return;
    const [before, after] = [this.#tables.access.users, tables.access.users];
    for (const name of [...before.keys(), ...after.keys()])
      if (!isDeepStrictEqual(before.get(name), after.get(name))) this.users.add(name);
    for (const name of tables.devices.replacedOf(this.#tables.devices)) this.devices.push(name);
    this.#tables = tables;
    this.#listen();
  }

  #listen(): void {
    this.#tables.access.onChange = (name) => void this.users.add(name);
    this.#tables.devices.onReplaced = (name) => void this.devices.push(name);
  }
}

/** Pushes each change of the users and devices to the workers before its request gets a response, and serves their device lookups. */
export function shareAccounts(
  pool: Workers,
  store: Pick<Store, 'onApplied'> & { readonly state: Tables },
  accounts: AccountSource,
): Disposable {
  const changes = new AccountChanges(store.state);
  let version = 0;
  let areUsersLoaded = accounts.users() !== undefined;
  const publish = (): void => {
    changes.follow(store.state);
    const wereLoaded = areUsersLoaded;
    areUsersLoaded = accounts.users() !== undefined;
    if (changes.users.size + changes.devices.length === 0 && areUsersLoaded === wereLoaded) return;
    const users = [...changes.users].map((name) => [name, store.state.access.users.get(name)] as const);
    changes.users.clear();
    version += 1;
    pool.notifyAll(accountsChanged, {
      version,
      areUsersLoaded,
      users,
      replacedDevices: changes.devices.splice(0),
    });
  };
  const lookUp = async (name: string): Promise<Checked<Lookup | undefined>> => {
    const lookedUp = version;
    const found = await accounts.findDevice(name);
    if (found.kind !== 'done') return found;
    return done(found.value && { record: found.value.record, user: found.value.user, version: lookedUp });
  };
  store.onApplied = publish;
  pool.onStart(({ link }) => {
    link.serve(findDevice, lookUp);
    const users = [...store.state.access.users];
    link.notify(accountsChanged, { version, areUsersLoaded, users, replacedDevices: [] });
  });
  return systemClock.every(checkEveryMs, publish, { ref: false });
}

/** The delta that last replaced a device. */
interface Replacement {
  version: number;
}

/** Records the replacements of only those devices to which a lookup or a login still refers. */
class DeviceWatches {
  /** The last delta that replaced a watched device. */
  version = 0;
  readonly #byName = new Map<string, WeakRef<Replacement>>();
  readonly #unused = new FinalizationRegistry<string>((name) => {
    if (this.#byName.get(name)?.deref() === undefined) this.#byName.delete(name);
  });

  watch(name: string): Readonly<Replacement> {
    const known = this.#byName.get(name)?.deref();
    if (known !== undefined) return known;
    const replacement = { version: 0 };
    this.#byName.set(name, new WeakRef(replacement));
    this.#unused.register(replacement, name);
    return replacement;
  }

  replace(name: string, version: number): void {
    const replacement = this.#byName.get(name)?.deref();
    if (replacement === undefined) return;
    replacement.version = version;
    this.version = version;
  }
}

/** Returns a worker's accounts: a copy of the core's users, and lookups of its devices. */
export function followAccounts(core: CoreLink): AccountSource {
  const { link } = core;
  const catchUp = (): void => core.catchUp(currentWithinMs);
  const users = new Map<string, User>();
  const watches = new DeviceWatches();
  let areUsersLoaded = false;
  let lookups = 0;
  link.follow(accountsChanged, (delta) => {
    areUsersLoaded = delta.areUsersLoaded;
    for (const [name, user] of delta.users)
      if (user === undefined) users.delete(name);
      else users.set(name, user);
    for (const name of delta.replacedDevices) watches.replace(name, delta.version);
  });
  return {
    users() {
      catchUp();
      return areUsersLoaded ? users : undefined;
    },
    deviceVersions() {
      catchUp();
      return [watches.version];
    },
    async findDevice(name) {
      if (name === '' || name.length > deviceLimits.nameBytes) return done(undefined);
      if (lookups >= lookupsMax) return busy;
      // The watch starts before the lookup, so that it misses no later change.
      const replacement = watches.watch(name);
      lookups += 1;
      const found = await link.call(findDevice, name).catch(() => devicesNotLoaded);
      lookups -= 1;
      if (found.kind !== 'done') return found;
      if (found.value === undefined) return done(undefined);
      const { record, user, version } = found.value;
      const isReplaced = (): boolean => {
        catchUp();
        return replacement.version > version;
      };
      return done({ record, user, isReplaced });
    },
  };
}
