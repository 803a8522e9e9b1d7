import { randomBytes } from 'node:crypto';
import { done, type Checked } from '../../errors/outcome.ts';
import type { AccessRule } from '../../model/identity/access.ts';
import { sessionOwner, type PasswordHash } from '../../model/identity/devices.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { User } from '../../store/settings/access-codec.ts';
import type { DeviceRecord } from '../../store/settings/device-record.ts';
import type { GatewayLogger } from '../logger.ts';
import type { AccountSource, FoundDevice } from './account-source.ts';
import { wrongPassword } from './authenticator.ts';
import { keylessLogin, type Login } from './login.ts';
import { hashPassword, openHash } from './password-hash.ts';
import { PasswordVerifier } from './password-verifier.ts';
import type { Dependencies, Rights } from './rights.ts';
import type { SecretBox } from './secret-box.ts';

const failingMax = 100_000;

/** Authenticates MQTT devices by their imported passwords. */
export class DeviceAuthenticator {
  readonly #source: AccountSource;
  readonly #secrets: SecretBox;
  readonly #logger: GatewayLogger | undefined;
  readonly #verifier: PasswordVerifier;
  /** An unknown name is verified against this hash, so that it takes as long as a device with the default cost. */
  readonly #decoy = hashPassword(randomBytes(32));
  /** The versions and names of the devices whose latest password was wrong. */
  readonly #failing = new Set<string>();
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
  async identify(name: string): Promise<string | undefined> {
    const found = await this.#source.findDevice(name);
    return found.kind === 'done' ? found.value && sessionOwner(found.value.record.user, name) : undefined;
  }

  async authenticate(name: string, password: Buffer, hasLeft: () => boolean): Promise<Checked<Rights>> {
    const found = await this.#source.findDevice(name);
    if (found.kind !== 'done') return found;
    // The login is created first, so that it notices a revocation during the verification.
    const login = found.value && this.#logIn(found.value);
    const matches = await this.#verify(found.value?.record, password, hasLeft);
    if (matches.kind !== 'done') return matches;
    return matches.value && login?.isRevoked === false ? done(login) : wrongPassword;
  }

  #logIn({ record, user, isReplaced }: FoundDevice): DeviceLogin | undefined {
    const { users } = this.#source;
    const current = users()?.get(record.user);
    if (user?.enabled !== true || current === undefined) return undefined;
    // The login starts from the user at the time of the lookup, so that it notices if the user has been created again since.
    return new DeviceLogin(record.name, keylessLogin(user, users), isReplaced, this.#dependenciesOf(current));
  }

  #dependenciesOf(user: User): Dependencies {
    const { users, deviceVersions } = this.#source;
    const dependencies =
      this.#dependencies.get(user) ?? (() => [users()?.get(user.name), ...deviceVersions()]);
    this.#dependencies.set(user, dependencies);
    return dependencies;
  }

  /** Wrong passwords have a share of their own, so that they cannot lock out the other devices of the same user. */
  async #verify(
    row: DeviceRecord | undefined,
    password: Buffer,
    hasLeft: () => boolean,
  ): Promise<Checked<boolean>> {
    if (row === undefined) return this.#verifier.verify(password, this.#decoy, { share: '', hasLeft });
    const key = `${row.versionMs} ${row.name}`;
    const share = this.#failing.has(key) ? `${row.user}/failing` : row.user;
    const matches = await this.#verifier.verify(password, this.#hashOf(row), { share, hasLeft });
    if (this.#failing.size >= failingMax) this.#failing.clear();
    if (matches.kind === 'done') this.#failing[matches.value ? 'delete' : 'add'](key);
    return matches;
  }

  #hashOf(row: DeviceRecord): PasswordHash {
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
  readonly #userLogin: Login;
  readonly #isReplaced: () => boolean;

  constructor(device: string, userLogin: Login, isReplaced: () => boolean, dependencies: Dependencies) {
    this.user = userLogin.user;
    this.device = device;
    this.dependencies = dependencies;
    this.#userLogin = userLogin;
    this.#isReplaced = isReplaced;
  }

  get isRevoked(): boolean {
    return this.#isReplaced() || this.#userLogin.isRevoked;
  }

  get rules(): readonly AccessRule[] | undefined {
    const all = this.#isReplaced() ? undefined : this.#userLogin.rules;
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
}
