import { done, mapDone, refused, unknown, type Outcome } from '../../errors/outcome.ts';
import {
  isExtendedRule,
  secretOptionsProblem,
  type UserInfo,
  type UserUpdate,
} from '../../model/identity/access.ts';
import type { AuditPage, AuditQuery } from '../../model/identity/audit.ts';
import type { BrokerStatus } from '../../model/brokers.ts';
import { dataFormats } from '../../model/data-formats.ts';
import type { Diagnostics } from '../../model/diagnostics.ts';
import type { MessageImport } from '../../model/message/message-import.ts';
import type { BrokerGroupRemains } from '../../model/remains.ts';
import type { Clock } from '../../runtime/clock.ts';
import {
  changesMqttRule,
  formatOfChange,
  type AccessChange,
  type User,
} from '../../store/settings/access-codec.ts';
import { revocationRule, type Revocations } from '../../store/settings/revocations.ts';
import { hasSecret, packSecrets } from '../../store/settings/secrets.ts';
import { validOldSecret } from '../access/login.ts';
import { secretsAfter } from './user-secrets.ts';
import { deleteSessionsOf } from './user-sessions.ts';
import { listAuditRecords } from './list-audit-records.ts';
import type { CallLimits } from '../call-limits.ts';
import type { GatewayState } from '../gateway-state.ts';
import { changeAccess, readAccess } from '../operations/access.ts';
import { remainsOf } from './remains.ts';
import { forgetBrokerGroup } from '../operations/settings-sync.ts';
import { importMessages } from './import-messages.ts';
import { noReplica, type LocalReplica } from './local-replica.ts';
import type { MemberService } from './members.ts';
import { changeMode } from './mode-changes.ts';
import type { Parts } from './parts.ts';
import { onceReady } from '../view/once-ready.ts';
import { busyClients, diagnostics, disconnect } from './whole-broker.ts';
import { knownGroup, type ModeRequest } from './wanted-groups.ts';
import type { DeviceCounts, DevicePage } from '../../model/identity/devices.ts';
import { everyGroupHas } from '../../model/setting-checks.ts';
import type { DeviceListing, DeviceNames } from '../../store/leader/settings/devices.ts';
import { listDevices } from '../operations/devices.ts';
import type { PrefixQuota } from '../../model/prefix-quotas.ts';
import { setQuota } from './prefix-quotas.ts';
import {
  compareDevicePasswords,
  deleteDevices,
  importDevices,
  type DeviceImport,
  type PasswordComparison,
} from './devices.ts';

const authDisabled = refused(
  'INVALID_ARGUMENT',
  'authentication is disabled on this server; set auth.enabled to manage users',
);

/** The methods that only read. `Caller.change` provides the others, so that every change is audited. */
export interface ClusterQueries extends Pick<
  ClusterAdmin,
  | 'listUsers'
  | 'listDevices'
  | 'compareDevicePasswords'
  | 'compareSecrets'
  | 'auditRecords'
  | 'remains'
  | 'diagnostics'
  | 'brokerStatus'
> {
  replicaOf(group: string): Outcome<Omit<LocalReplica, 'relocateArchive'>>;
  membersOf(group: string): Outcome<Pick<MemberService, 'members'>>;
}

/**
 * The operations that require an administrator. The methods do not check rights, because `Caller.administer` and `Caller.change`
 * check them before they create an instance. No other code creates instances.
 */
export class ClusterAdmin {
  readonly #state: GatewayState;

  constructor(state: GatewayState) {
    this.#state = state;
  }

  async listUsers(limits: CallLimits): Promise<Outcome<readonly UserInfo[]>> {
    if (this.#state.local.secrets === undefined) return authDisabled;
    return mapDone(await this.#users(limits), (users) =>
      users.map((user) => infoOf(this.#state.clock, user)),
    );
  }

  async #users(limits: CallLimits): Promise<Outcome<readonly User[]>> {
    return mapDone(await this.#state.backend.call(readAccess, '', limits), ({ users = [] }) => users);
  }

  /** Returns the names of the users who have the given secret keys. */
  async compareSecrets(
    candidates: readonly Readonly<Record<'name' | 'secretKey', string>>[],
    limits: CallLimits,
  ): Promise<Outcome<readonly string[]>> {
    const { secrets } = this.#state.local;
    if (secrets === undefined) return authDisabled;
    // The map keeps one candidate per user, so that a request cannot test a list of guesses.
    const given = new Map(candidates.map(({ name, secretKey }) => [name, Buffer.from(secretKey)]));
    return mapDone(await this.#users(limits), (users) =>
      users.flatMap(({ name, sealedSecret }) => {
        const secret = given.get(name);
        return secret !== undefined && secrets.isCurrent(name, sealedSecret, secret) ? name : [];
      }),
    );
  }

  async setUser(update: UserUpdate, limits: CallLimits): Promise<Outcome<unknown>> {
    const { name: user, administrator, enabled, keepOldMs = 0, dropOld = false } = update;
    const { secrets } = this.#state.local;
    if (secrets === undefined) return authDisabled;
    const fault = secretOptionsProblem(update);
    if (fault !== undefined) return refused('INVALID_ARGUMENT', fault);
    const users = keepOldMs > 0 || dropOld ? await this.#users(limits) : done([]);
    if (users.kind !== 'done') return users;
    const after = secretsAfter(
      this.#state.clock,
      update,
      users.value.find(({ name }) => name === user),
      secrets,
    );
    if (after.kind !== 'done') return after;
    return this.#storeUser(
      {
        kind: 'setUser',
        user,
        sealedSecret: after.value && packSecrets(after.value),
        administrator,
        enabled,
      },
      limits,
    );
  }

  async #storeUser(
    change: Extract<AccessChange, { kind: 'setUser' }>,
    limits: CallLimits,
  ): Promise<Outcome<unknown>> {
    const { user, enabled } = change;
    const outcome = await this.changeAccess(change, limits);
    if (outcome.kind !== 'done' || enabled) return outcome;
    // The user may be enabled again before every server has noticed that it was disabled.
    const revoked = await this.#revoke(user, 'all', limits);
    return revoked.kind === 'done'
      ? outcome
      : unknown(`user ${user} is disabled, but its logins may not be revoked: ${revoked.message}`);
  }

  /** Revokes the user's logins that used a secret key which is no longer accepted. */
  async evictUser(user: string, limits: CallLimits): Promise<Outcome<unknown>> {
    if (user === this.#state.fileAdministrator)
      return refused(
        'CHANGE_REFUSED',
        `user ${user} comes from auth.adminFile; change that file and restart the servers to close its connections`,
      );
    const ready = await onceReady(
      this.#state.clock,
      () => everyGroupHas(dataFormats.spread, this.#state.backend.view),
      limits,
    );
    return ready.kind === 'done' ? this.#revoke(user, 'replacedSecrets', limits) : ready;
  }

  #revoke(user: string, kind: keyof Revocations, limits: CallLimits): Promise<Outcome<unknown>> {
    return this.changeAccess({ kind: 'deleteRule', user, rule: revocationRule(kind) }, limits);
  }

  /** Deletes a user and its MQTT sessions. */
  async deleteUser(user: string, limits: CallLimits): Promise<Outcome<unknown>> {
    const { backend, fileAdministrator } = this.#state;
    const outcome = await this.changeAccess({ kind: 'deleteUser', user }, limits);
    // Sessions under the file administrator's name are not the stored user's, because that user could never log in.
    return outcome.kind !== 'done' || user === fileAdministrator
      ? outcome
      : deleteSessionsOf(backend, { user }, limits);
  }

  async listDevices(request: DeviceListing, limits: CallLimits): Promise<Outcome<DevicePage>> {
    const { backend, local } = this.#state;
    return local.secrets === undefined ? authDisabled : backend.call(listDevices, request, limits);
  }

  async compareDevicePasswords(
    request: PasswordComparison,
    limits: CallLimits,
  ): Promise<Outcome<readonly string[]>> {
    const { backend, local } = this.#state;
    return local.secrets === undefined
      ? authDisabled
      : compareDevicePasswords(backend, local.secrets, request, limits);
  }

  async importDevices(request: DeviceImport, limits: CallLimits): Promise<Outcome<DeviceCounts>> {
    const { backend, local } = this.#state;
    return local.secrets === undefined
      ? authDisabled
      : importDevices(backend, local.secrets, request, limits);
  }

  async deleteDevices(request: DeviceNames, limits: CallLimits): Promise<Outcome<number>> {
    const { backend, local } = this.#state;
    return local.secrets === undefined ? authDisabled : deleteDevices(backend, request, limits);
  }

  /**
   * Closes a client's connection. Resolves to false if there is none from this address.
   * @param nameServer the address of one of this broker's NameServers, or '' for this server
   */
  async disconnect(address: string, nameServer: string, limits: CallLimits): Promise<Outcome<boolean>> {
    const { local } = this.#state;
    if (nameServer === '') return disconnect(this.#state, address);
    return local.nameServers?.disconnect(nameServer, address, limits) ?? noReplica;
  }

  async changeAccess(change: AccessChange, limits: CallLimits): Promise<Outcome<unknown>> {
    const { backend, local } = this.#state;
    if (local.secrets === undefined) return authDisabled;
    const ready = await this.#supports(change, limits);
    return ready.kind === 'done' ? backend.call(changeAccess, change, limits) : ready;
  }

  /** Every broker group must be able to store the change. With an `mqtt` rule, it receives and must enforce all of the user's. */
  async #supports(change: AccessChange, limits: CallLimits): Promise<Outcome<null>> {
    const { backend } = this.#state;
    let format = formatOfChange(change);
    if (format === dataFormats.first || everyGroupHas(dataFormats.identity, backend.view).kind === 'done')
      return done(null);
    if (changesMqttRule(change)) {
      const users = await this.#users(limits);
      if (users.kind !== 'done') return users;
      const rules = users.value.find(({ name }) => name === change.user)?.rules ?? [];
      if (rules.some(isExtendedRule)) format = dataFormats.identity;
    }
    return onceReady(this.#state.clock, () => everyGroupHas(format, backend.view), limits);
  }

  setQuota(change: PrefixQuota, limits: CallLimits): Promise<Outcome<PrefixQuota>> {
    return setQuota(this.#state.backend, change, limits);
  }

  auditRecords(
    query: AuditQuery & { readonly partial: boolean },
    limits: CallLimits,
  ): Promise<Outcome<Parts<AuditPage>>> {
    return listAuditRecords(this.#state.backend, query, limits);
  }

  async forgetBrokerGroup(name: string, limits: CallLimits): Promise<Outcome<null>> {
    const { backend } = this.#state;
    if (backend.view.groups.some((group) => group.name === name && group.brokers.length > 0))
      return refused('CHANGE_REFUSED', `broker group "${name}" is still running; stop its brokers first`);
    return backend.call(forgetBrokerGroup, name, limits);
  }

  setBrokerGroupMode(request: ModeRequest, limits: CallLimits): Promise<Outcome<unknown>> {
    return changeMode(this.#state.backend, request, limits);
  }

  async remains(brokerGroup: string, limits: CallLimits): Promise<Outcome<BrokerGroupRemains>> {
    const { backend } = this.#state;
    const known = knownGroup(brokerGroup, backend.view);
    return known.kind === 'done' ? remainsOf(backend, brokerGroup, limits) : known;
  }

  importMessages(request: MessageImport, limits: CallLimits): Promise<Outcome<number>> {
    return importMessages(this.#state.backend, request, limits);
  }

  diagnostics(): Promise<Diagnostics | undefined> {
    return diagnostics(this.#state);
  }

  async brokerStatus(): Promise<Outcome<BrokerStatus>> {
    const { replica } = this.#state.local;
    if (replica === undefined) return noReplica;
    // The status is read last, because a slow worker would otherwise make its clock reading stale.
    const clients = await busyClients(this.#state);
    return done({ ...(await replica.status()), clients });
  }

  /**
   * Returns this broker's replica, or a refusal if the broker is not in the given broker group. Only administrators may access
   * the replica, because its log contains the users and the messages of all topics.
   */
  replicaOf(group: string): Outcome<LocalReplica> {
    const { replica } = this.#state.local;
    return replica === undefined ? noReplica : (otherGroup(replica.group, group) ?? done(replica));
  }

  /** Returns this broker's membership service, or a refusal if the broker is not in the given broker group. */
  membersOf(group: string): Outcome<MemberService> {
    const { members } = this.#state.local;
    return members === undefined ? noReplica : (otherGroup(members.group, group) ?? done(members));
  }
}

function infoOf(clock: Clock, user: User): UserInfo {
  const { name, administrator, enabled, rules } = user;
  const old = validOldSecret(clock, user);
  return {
    name,
    administrator,
    enabled,
    rules,
    ...(!hasSecret(user) && { noSecret: true }),
    ...(old && { oldSecretExpiresAtMs: old.expiresAtMs }),
  };
}

function otherGroup(own: string, wanted: string): Outcome<never> | undefined {
  return own === wanted ? undefined : refused('INVALID_ARGUMENT', `this broker belongs to group "${own}"`);
}
