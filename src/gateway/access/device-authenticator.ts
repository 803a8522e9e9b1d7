import { randomBytes } from 'node:crypto';
import { done, refused, type Checked } from '../../errors/outcome.ts';
import type { AccessRule } from '../../model/identity/access.ts';
import { sessionOwner, type PasswordHash } from '../../model/identity/devices.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { User } from '../../store/settings/access-codec.ts';
import type { DeviceRow, DeviceTable } from '../../store/devices/device-table.ts';
import type { GatewayLogger } from '../logger.ts';
import { wrongPassword } from './authenticator.ts';
import { keylessLogin, type Login, type UserSource } from './login.ts';
import { hashPassword, openHash } from './password-hash.ts';
import { PasswordVerifier } from './password-verifier.ts';
import type { Dependencies, Rights } from './rights.ts';
import type { SecretBox } from './secret-box.ts';

/** A broker's copy of the users and devices. */
export interface AccountSource {
  readonly users: UserSource;
  readonly devices: () => DeviceTable;
  /** Whether the broker group is new, and has not fetched all devices from the other broker groups yet. */
  readonly isSyncing: () => boolean;
}

const notLoaded = refused('NO_LEADER', "this broker has not loaded the cluster's devices yet; retry later");

/** Authenticates MQTT devices by their imported passwords. */
export class DeviceAuthenticator {
  readonly #source: AccountSource;
  readonly #secrets: SecretBox;
  readonly #logger: GatewayLogger | undefined;
  readonly #verifier: PasswordVerifier;
  /** An unknown name is verified against this hash, so that it takes as long as a device with the default cost. */
  readonly #decoy = hashPassword(randomBytes(32));
  /** The devices whose latest password was wrong. */
  readonly #failing = new WeakSet<DeviceRow>();
  readonly #dependencies = new WeakMap<User, Dependencies>();
  #hasReportedKey = false;

  constructor(clock: Clock, source: AccountSource, secrets: SecretBox, logger: GatewayLogger | undefined) {
    this.#verifier = new PasswordVerifier(clock);
    this.#source = source;
    this.#secrets = secrets;
    this.#logger = logger;
  }

  get isCongested(): boolean {
    return this.#verifier.isCongested;
  }

  /** Returns `USER/DEVICE`, or undefined if no device has this name. */
  identify(name: string): string | undefined {
    const row = this.#source.devices().find(name);
    return row && sessionOwner(row.user, name);
  }

  async authenticate(name: string, password: Buffer, hasLeft: () => boolean): Promise<Checked<Rights>> {
    const row = this.#source.devices().find(name);
    if (row === undefined && this.#source.isSyncing()) return notLoaded;
    const user = row && this.#source.users()?.get(row.user);
    // The login is created first, so that it notices a revocation during the verification.
    const login = row && user?.enabled === true ? this.#logIn(row, user) : undefined;
    const matches = await this.#verify(row, password, hasLeft);
    if (matches.kind !== 'done') return matches;
    return matches.value && login?.isRevoked === false ? done(login) : wrongPassword;
  }

  #logIn(row: DeviceRow, user: User): DeviceLogin {
    const { users, devices } = this.#source;
    const dependencies =
      this.#dependencies.get(user) ?? (() => [users()?.get(row.user), devices(), devices().revision]);
    this.#dependencies.set(user, dependencies);
    return new DeviceLogin(row, user, this.#source, dependencies);
  }

  /** Wrong passwords have a share of their own, so that they cannot lock out the other devices of the same user. */
  async #verify(
    row: DeviceRow | undefined,
    password: Buffer,
    hasLeft: () => boolean,
  ): Promise<Checked<boolean>> {
    if (row === undefined) return this.#verifier.verify(password, this.#decoy, { share: '', hasLeft });
    const share = this.#failing.has(row) ? `${row.user}/failing` : row.user;
    const matches = await this.#verifier.verify(password, this.#hashOf(row), { share, hasLeft });
    if (matches.kind === 'done') this.#failing[matches.value ? 'delete' : 'add'](row);
    return matches;
  }

  #hashOf(row: DeviceRow): PasswordHash {
    const hash = openHash(this.#secrets, row);
    if (hash !== undefined) return hash;
    if (!this.#hasReportedKey)
      this.#logger?.error(
        { device: row.name },
        'no key in auth.secretsKeyFile can decrypt the password hash of this device, and possibly of others; restore the key, or import the devices again',
      );
    this.#hasReportedKey = true;
    return this.#decoy;
  }
}

/** Caches the `mqtt` rules among a user's rules, so that they keep their identity until the user changes. */
const mqttRules = new WeakMap<readonly AccessRule[], readonly AccessRule[]>();

/** One successful authentication of a device. It has its user's `mqtt` rules and no other right (S60). */
class DeviceLogin implements Rights {
  readonly administrator = false;
  readonly user: string;
  readonly device: string;
  readonly dependencies: Dependencies;
  readonly #row: DeviceRow;
  readonly #devices: () => DeviceTable;
  readonly #userLogin: Login;

  constructor(row: DeviceRow, user: User, { users, devices }: AccountSource, dependencies: Dependencies) {
    this.user = row.user;
    this.device = row.name;
    this.#row = row;
    this.dependencies = dependencies;
    this.#devices = devices;
    this.#userLogin = keylessLogin(user, users);
  }

  get isRevoked(): boolean {
    return this.#isReplaced || this.#userLogin.isRevoked;
  }

  get rules(): readonly AccessRule[] | undefined {
    const all = this.#isReplaced ? undefined : this.#userLogin.rules;
    if (all === undefined) return undefined;
    if (!mqttRules.has(all))
      mqttRules.set(
        all,
        all.filter(({ resource }) => resource === 'mqtt'),
      );
    return mqttRules.get(all);
  }

  may(): boolean {
    return false;
  }

  /** Every import encrypts the hash with a new nonce, so a device that is deleted and imported again counts as replaced. */
  get #isReplaced(): boolean {
    const row = this.#devices().get(this.#row.topic, this.device);
    return row !== this.#row && row?.sealedHash.equals(this.#row.sealedHash) !== true;
  }
}
