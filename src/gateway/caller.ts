import type { Clock } from '../runtime/clock.ts';
import { ClassicCaller } from './classic/classic-caller.ts';
import { done, type Outcome, type Refusal, type Checked } from '../errors/outcome.ts';
import { actions, type Action, type ResourceKind } from '../model/identity/access.ts';
import type { ClientIdentity } from '../model/clients.ts';
import type { ClusterView } from '../model/cluster.ts';
import type { FilterExpression } from '../model/filter/message-filter.ts';
import type { GroupSettings } from '../model/groups.ts';
import type { BrokerHistory, HistoryQuery } from '../model/history.ts';
import type { Subject } from '../model/identity/subjects.ts';
import type { TopicConfig } from '../model/topics.ts';
import { isLoopback } from '../net/address.ts';
import { forwardedCertificateScheme } from '../net/signature.ts';
import { Login } from './access/login.ts';
import { MqttRights } from './access/mqtt-rights.ts';
import {
  authorize,
  authorizeAdministrator,
  authorizeMessaging,
  revocationOf,
  withPublicTopic,
  type Rights,
} from './access/rights.ts';
import type { Unwatch } from './access/rights-watcher.ts';
import { SubjectLogin } from './access/subjects/subject-login.ts';
import { Inventory } from './admin/inventory.ts';
import { readHistory } from './admin/history.ts';
import { ClusterAdmin, type ClusterQueries } from './admin/cluster-admin.ts';
import { GroupAdmin, type GroupQueries } from './admin/group-admin.ts';
import { MqttAdmin, type MqttQueries } from './admin/mqtt-admin.ts';
import { TopicAdmin, type TopicQueries } from './admin/topic-admin.ts';
import { Changes } from './admin/changes.ts';
import type { Origin } from './audit/records.ts';
import type { CallLimits } from './call-limits.ts';
import type { TrackedClient } from './clients/client-registry.ts';
import { ClientTracker } from './clients/client-tracker.ts';
import type { CloseConnection } from './clients/open-connections.ts';
import { findTopic, type GatewayState } from './gateway-state.ts';
import { groupSettings } from './operations/consumer-groups.ts';
import type { QuotaStatus } from '../model/prefix-quotas.ts';
import type { Listed } from './admin/listing.ts';
import { listQuotas, type QuotaQuery } from './admin/prefix-quotas.ts';
import { MessageReader } from './read/message-reader.ts';
import { Subscription } from './receive/subscription.ts';
import { commitAs, type Commit } from './send/commit.ts';
import { Sender } from './send/sender.ts';
import { JmsCaller } from './sessions/jms-caller.ts';
import { checkFilter } from './validate/filter.ts';
import { groupKey, topicKey, type ResourceName } from './validate/names.ts';
import { validated } from './validate/rejected.ts';

interface MqttCaller {
  /** Returns the rights of an MQTT client that has authenticated as this user. */
  rights(clientId: string): MqttRights;
  /** Lists sessions and retained messages. */
  readonly stored: MqttQueries;
}

/**
 * An authenticated client's access to the cluster. Every request is checked against the user's current rights, so revoking a
 * right also affects open connections. This includes requests made through `sender`, `reader` and the other objects that this
 * class returns.
 */
export class Caller {
  readonly #state: GatewayState;
  readonly #rights: Rights;
  readonly #origin: Origin;
  #sender: Sender | undefined;
  #clients: ClientTracker | undefined;

  constructor(state: GatewayState, rights: Rights, origin: Origin) {
    this.#state = state;
    this.#rights = rights;
    this.#origin = origin;
  }

  /** Implements `TrustedAccess.allowSends`. It is static so that fronts, which import this class only as a type, cannot call it. */
  static withPublicTopic(caller: Caller, topic: string): Caller {
    return new Caller(caller.#state, withPublicTopic(caller.#rights, topic), caller.#origin);
  }

  /**
   * This process's view of the cluster's brokers and topics, from which fronts build routes. The view also contains topics that
   * the user may not see.
   */
  get view(): ClusterView {
    return this.#state.backend.view;
  }

  get clock(): Clock {
    return this.#state.clock;
  }

  /** Returns the broker group's time (see `Gateway.wallMs`). */
  wallMs(): number {
    return this.#state.wallMs();
  }

  get clients(): ClientTracker {
    return (this.#clients ??= new ClientTracker(this.#state.clients, this.user));
  }

  /** A refusal if the login is revoked, because its user was deleted, disabled or evicted, or its token has expired. */
  get revocation(): Refusal | undefined {
    return revocationOf(this.#rights);
  }

  /**
   * Binds the client's connection to this login. The gateway calls `close` when the login is revoked or an administrator closes the
   * connection. The front must call the result when the connection has closed.
   */
  bindConnection(close: CloseConnection): Unwatch {
    const unwatch = this.onRevoked(close);
    const remove = this.#state.connections.add(this.#origin.address, close);
    return () => {
      unwatch();
      remove();
    };
  }

  /** Calls `end` when the login is revoked. It serves streams whose connection may also carry the calls of other users. */
  onRevoked(end: (reason: Refusal) => void): Unwatch {
    return this.#state.watcher.onRefused(this.#rights, () => this.revocation, end);
  }

  /** Calls `listener` shortly after the user's rights may have changed. */
  onRightsChange(listener: () => void): Unwatch {
    return this.#state.watcher.onChange(this.#rights, listener);
  }

  /** Lists the client in `flotilla cluster clients`. The front must close the record when the stream or connection ends. */
  track(identity: ClientIdentity): TrackedClient {
    return this.#state.registry.open(this.#rights, identity);
  }

  /**
   * Lists a client that sends separate requests instead of keeping a stream open. The record expires when the client is idle or
   * its connection closes.
   * @param identify is called with `request` only if the client is not listed yet
   */
  trackRequest<T>(clientId: string, request: T, identify: (request: T) => ClientIdentity): TrackedClient {
    return this.#state.registry.touch(this.#rights, clientId, request, identify);
  }

  /** Removes the record that `trackRequest` created, because the client has shut down. */
  untrack(clientId: string): void {
    this.#state.registry.forget(this.#rights, clientId);
  }

  /** Describes this server's clients, stored data and configuration. */
  get inventory(): Inventory {
    return new Inventory(this.#state, this.#rights);
  }

  /** Sends and recalls messages, and ends transactions. */
  get sender(): Sender {
    return (this.#sender ??= new Sender(this.#state, this.#rights));
  }

  /**
   * Stores messages and acknowledges others atomically, within one broker group. Refuses with RECEIPT_INVALID if a lease has ended.
   * After an unknown outcome, the front may pass the same request again. That retry is either done or unknown, but never refused.
   */
  commit(request: Commit, limits: CallLimits): Promise<Outcome<null>> {
    return commitAs(this.#state, this.#rights, request, limits);
  }

  /** Reads, searches and traces messages without a consumer group. */
  get reader(): MessageReader {
    return new MessageReader(this.#state, this.#rights);
  }

  /** Serves the features of classic RocketMQ clients. */
  get classic(): ClassicCaller {
    return new ClassicCaller(this.#state, this.#rights, this.#origin);
  }

  get mqtt(): MqttCaller {
    return {
      rights: (clientId) => new MqttRights(this.#rights, clientId),
      stored: new MqttAdmin(this.#state.backend, this.#rights),
    };
  }

  /** Hosts the consumers of JMS destinations, and creates their consumer groups and dead-letter topics. */
  get jms(): JmsCaller {
    return new JmsCaller(this.#state.backend, this.#rights);
  }

  /** The user's access key, or '' if authentication is disabled. */
  get user(): string {
    return this.#rights.user;
  }

  /** Whom the client's token or certificate identifies, or undefined if it presented neither. */
  get subject(): Subject | undefined {
    return this.#rights.subject;
  }

  /**
   * Extends this login, and everything that it holds open, to the token or the secret key of a later login of the same user and subject. Returns false if it
   * cannot be extended. A front may call this method only if both logins come from one client.
   */
  renew(later: Caller): boolean {
    const [rights, newer] = [this.#rights, later.#rights];
    if (rights instanceof Login) return newer instanceof Login && rights.renew(newer);
    return rights instanceof SubjectLogin && newer instanceof SubjectLogin && rights.renew(newer);
  }

  /** Returns a refusal if this server may not send the client's token or certificate to the address without TLS. */
  plaintextRefusal(address: string): Refusal | undefined {
    return this.subject && this.#state.subjects?.plaintextRefusal(isLoopback(address));
  }

  /** The `authorization` header with which another server authenticates this client, if the client presented a certificate. */
  forwardedAuthorization(): string | undefined {
    const sealed = this.#state.subjects?.forward(this.#rights);
    return sealed === undefined ? undefined : `${forwardedCertificateScheme} ${sealed}`;
  }

  /** Makes administrative changes, and records them in the audit log. */
  get change(): Changes {
    return new Changes(this.#state, this.#rights, this.#origin);
  }

  get topics(): TopicQueries {
    return new TopicAdmin(this.#state.backend, this.#rights);
  }

  get groups(): GroupQueries {
    return new GroupAdmin(this.#state.backend, this.#rights);
  }

  /**
   * Checks that the user is an administrator, and returns the administrator's queries. The front must call this method for each
   * request, because the returned object does not check rights again.
   */
  administer(): Checked<ClusterQueries> {
    return authorizeAdministrator(this.#rights) ?? done(new ClusterAdmin(this.#state));
  }

  /**
   * Validates the topic and consumer group names, and returns the `Subscription` through which the client receives and
   * acknowledges messages.
   * @param namespace the default namespace, used if `topic` or `group` does not include one
   */
  subscribe(
    topic: ResourceName | null | undefined,
    group: ResourceName | null | undefined,
    namespace: string,
  ): Checked<Subscription> {
    return validated(() => {
      const keys = { topic: topicKey(topic, namespace), group: groupKey(group, namespace) };
      return new Subscription(this.#state, this.#rights, keys);
    });
  }

  /**
   * Returns a refusal if the user lacks the right to perform `action` on the resource. Fronts use this method to reject a
   * handshake early. The gateway still authorizes each later request separately.
   */
  authorize(action: Action, resource: ResourceKind, key: string): Refusal | undefined {
    return authorize(this.#rights, action, resource, key);
  }

  /** Returns a refusal unless the user may send or receive anything. Fronts check this before they store state that no rule covers. */
  authorizeMessaging(): Refusal | undefined {
    return authorizeMessaging(this.#rights);
  }

  /** Returns what this broker has recorded about the cluster, a topic or a consumer group, as far as the user may see it. */
  history(query: HistoryQuery): Promise<Outcome<BrokerHistory>> {
    return readHistory(this.#state.local.history, this.#rights, query);
  }

  /** Lists the prefix quotas that the user may see, with their usage. */
  quotas(query: QuotaQuery, limits: CallLimits): Promise<Outcome<Listed<QuotaStatus>>> {
    return listQuotas(this.#state.backend, this.#rights, query, limits);
  }

  checkFilter(filter: FilterExpression): Outcome<FilterExpression> {
    return validated(() => checkFilter(filter, this.#state.filters));
  }

  /** Returns a topic's settings. The user must have at least one right on the topic. */
  async topic(key: string, limits: CallLimits): Promise<Outcome<TopicConfig>> {
    return authorize(this.#rights, actions, 'topic', key) ?? findTopic(this.#state.backend, key, limits);
  }

  /** Returns a consumer group's settings. Requires the right `sub` on the consumer group. */
  async groupSettings(key: string, limits: CallLimits): Promise<Outcome<GroupSettings>> {
    return this.authorize('sub', 'group', key) ?? this.#state.backend.call(groupSettings, key, limits);
  }
}
