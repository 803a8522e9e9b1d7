import {
  clientLimits,
  type ClassicClient,
  type ClassicStart,
  type ClientQuery,
  type ClientReport,
  consumerIn,
} from '../../../model/classic/clients.ts';
import { clientIdOf, userOf } from '../../../model/identity/client-key.ts';
import type { Subscription } from '../../../model/groups.ts';
import type { Refusal } from '../../../errors/outcome.ts';
import { Counts, type Quota } from '../../quota.ts';
import type { Quotas } from '../quotas.ts';

/** One connection of a client to one gateway. */
export interface ClientEntry {
  readonly reporter: Reporter;
  readonly connection: number;
  readonly client: ClassicClient;
}

/** One run of a gateway that reports its clients to this leader. */
export interface Reporter {
  readonly id: string;
  readonly entries: Map<number, ClientEntry>;
  sequence: number;
  /** Until when the gateway counts as running. Its reports and long polls extend this time. */
  aliveUntilMs: number;
}

/** How long a gateway counts as running after a report or long poll has ended. It starts the next long poll immediately. */
export const betweenPollsMs = 1000;

/**
 * The classic clients of one broker group, merged from the reports of its gateways. A client is a member of a consumer group while
 * any gateway reports it, so the death of one broker does not move queues. This state is not replicated.
 */
export class ClientTable {
  readonly #onGroupChange: (group: string) => void;
  readonly #clock: () => number;
  readonly #reporters = new Map<string, Reporter>();
  /** The entries by `consumer <group>`, `producer <group>` and `client <key>`. */
  readonly #index = new Map<string, Set<ClientEntry>>();
  readonly #connections = new Counts();
  readonly #quota: Quota;

  /** @param onGroupChange called when the clients or topics of a consumer group have changed */
  constructor(clock: () => number, quotas: Quotas, onGroupChange: (group: string) => void) {
    this.#quota = quotas.track('classicConnections', this.#connections);
    this.#clock = clock;
    this.#onGroupChange = onGroupChange;
  }

  reporter(id: string): Reporter | undefined {
    return this.#reporters.get(id);
  }

  isAlive({ aliveUntilMs }: Reporter): boolean {
    return aliveUntilMs > this.#clock();
  }

  /** Returns `gap` if an earlier report is missing, in which case the gateway must report all its clients again. */
  apply({ reporter: id, sequence, isRestart, changes }: ClientReport): 'applied' | 'gap' | Refusal {
    const known = this.#reporters.get(id);
    if (known !== undefined && sequence <= known.sequence) return 'applied';
    if (!isRestart && known?.sequence !== sequence - 1) return 'gap';
    const reporter = known ?? { id, entries: new Map<number, ClientEntry>(), sequence, aliveUntilMs: 0 };
    const added = changes.filter(
      ({ connection, client }) => client !== undefined && !reporter.entries.has(connection),
    );
    // The gateways enforce each user's share, because a report mixes the clients of all users.
    const refusal = this.#quota.refusal('', added.length);
    if (refusal !== undefined) return refusal;
    this.#reporters.set(id, reporter);
    reporter.sequence = sequence;
    reporter.aliveUntilMs = Math.max(reporter.aliveUntilMs, this.#clock() + betweenPollsMs);
    this.#change((before) => {
      if (isRestart) for (const entry of reporter.entries.values()) this.#remove(entry, before);
      for (const { connection, client } of changes) this.#replace(reporter, connection, client, before);
    });
    return 'applied';
  }

  #replace(
    reporter: Reporter,
    connection: number,
    client: ClassicClient | undefined,
    before: Map<string, string>,
  ): void {
    const old = reporter.entries.get(connection);
    if (old !== undefined) {
      this.#remove(old, before);
      // A running gateway has newer information about this client than a gateway that has died.
      for (const other of this.entries('client', old.client.clientId))
        if (!this.isAlive(other.reporter)) this.#remove(other, before);
    }
    if (client === undefined) return;
    this.#remember(client, before);
    const entry = { reporter, connection, client };
    reporter.entries.set(connection, entry);
    for (const key of keysOf(client)) this.#index.set(key, (this.#index.get(key) ?? new Set()).add(entry));
    this.#connections.add(userOf(client.clientId), 1);
  }

  #remove(entry: ClientEntry, before: Map<string, string>): void {
    this.#remember(entry.client, before);
    entry.reporter.entries.delete(entry.connection);
    for (const key of keysOf(entry.client)) {
      const entries = this.#index.get(key);
      entries?.delete(entry);
      if (entries?.size === 0) this.#index.delete(key);
    }
    this.#connections.add(userOf(entry.client.clientId), -1);
  }

  /** Forgets the gateways that have been silent for too long, and returns their ids. */
  prune(): readonly string[] {
    const silentSinceMs = this.#clock() - clientLimits.silentGatewayMs;
    const silent = [...this.#reporters.values()].filter(({ aliveUntilMs }) => aliveUntilMs < silentSinceMs);
    for (const { id, entries } of silent) {
      this.#reporters.delete(id);
      this.#change((before) => {
        for (const entry of entries.values()) this.#remove(entry, before);
      });
    }
    return silent.map(({ id }) => id);
  }

  /** Runs `change`, which records the former membership of each group that it touches, and reports the groups that differ. */
  #change(change: (before: Map<string, string>) => void): void {
    const before = new Map<string, string>();
    change(before);
    for (const [group, membership] of before)
      if (this.#membership(group) !== membership) this.#onGroupChange(group);
  }

  #remember({ consumers }: ClassicClient, before: Map<string, string>): void {
    for (const { group } of consumers) if (!before.has(group)) before.set(group, this.#membership(group));
  }

  /** Returns a text that changes whenever the group's consumers must rebalance. */
  #membership(group: string): string {
    const parts = new Set<string>();
    for (const { client } of this.entries('consumer', group)) {
      parts.add(`client ${clientIdOf(client.clientId)}`);
      for (const { topic } of consumerIn(client, group)?.subscriptions ?? []) parts.add(topic);
    }
    return [...parts].toSorted().join('\n');
  }

  entries(role: ClientQuery['role'] | 'client', name: string): ReadonlySet<ClientEntry> {
    return this.#index.get(`${role} ${name}`) ?? new Set();
  }

  /** Returns the names of the consumer groups or producer groups that have clients. */
  groups(role: ClientQuery['role']): readonly string[] {
    return [...this.#index.keys()].flatMap((key) =>
      key.startsWith(`${role} `) ? [key.slice(role.length + 1)] : [],
    );
  }

  /** Returns each client id once. A duplicate in a consumer group's list would leave queues without a consumer. */
  clients({ role, group }: ClientQuery): readonly ClassicClient[] {
    const clients = new Map<string, ClassicClient>();
    for (const name of group === '' ? this.groups(role) : [group])
      for (const { client } of this.entries(role, name)) clients.set(clientIdOf(client.clientId), client);
    return [...clients.values()];
  }

  /** Returns where the consumer group's clients want to start, or undefined if the group has no clients. */
  startOf(group: string): ClassicStart | undefined {
    const [entry] = this.entries('consumer', group);
    return entry?.client.consumers.find((consumer) => consumer.group === group)?.start;
  }

  /** Returns each distinct filter of the consumer group's clients, with one of the clients that use it. */
  subscriptionsOf(group: string): readonly Subscription[] {
    const found = new Map<string, Subscription>();
    for (const each of this.subscribersOf(group)) found.set(`${each.topic} ${each.filter}`, each);
    return [...found.values()];
  }

  /** Yields the subscriptions of each of the consumer group's clients. */
  *subscribersOf(group: string): Iterable<Subscription> {
    for (const { clientId, consumers } of this.clients({ role: 'consumer', group }))
      for (const subscription of consumers.find((consumer) => consumer.group === group)?.subscriptions ??
        []) {
        const { topic } = subscription;
        const filter = `${subscription.filter.kind} ${subscription.filter.expression}`.slice(0, 300);
        yield { topic, filter, clientId };
      }
  }
}

function keysOf({ clientId, consumers, producerGroups }: ClassicClient): readonly string[] {
  return [
    `client ${clientId}`,
    ...consumers.map(({ group }) => `consumer ${group}`),
    ...producerGroups.map((group) => `producer ${group}`),
  ];
}
