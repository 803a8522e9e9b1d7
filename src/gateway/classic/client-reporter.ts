import { randomUUID } from 'node:crypto';
import { refused, type Refusal } from '../../errors/outcome.ts';
import {
  type ClassicClient,
  type ClientCall,
  type ClientReport,
  type Notice,
} from '../../model/classic/clients.ts';
import type { LocatedRecord } from '../../model/classic/queues.ts';
import { clientIdOf, withClientId } from '../../model/identity/client-key.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { messageView } from '../../model/message/message-record.ts';
import { MultiMap } from '../../model/util/multi-map.ts';
import { delay } from '../../runtime/clock.ts';
import type { Rights } from '../access/rights.ts';
import type { ClusterBackend } from '../backend.ts';
import { detachedLimits } from '../call-limits.ts';
import { pollNotices, reportClients, respondToCall } from '../operations/classic-clients.ts';
import { formatOf } from '../../model/cluster.ts';
import { Flusher } from './flusher.ts';
import { defaultQuotas, shareLimit, userShare, type QuotaLimits } from '../../config/quotas.ts';
import type { ClassicUsage } from './classic-usage.ts';

/** A connection on which the server can send requests to a classic client. */
export interface ClientPeer {
  /** Asks the client to rebalance a consumer group. */
  rebalance(group: string): void;
  /** Asks the client for the outcome of a transaction. */
  check(message: LocatedRecord): void;
  /** Sends a request to the client. Resolves to its response, or to null if it has disconnected or did not respond. */
  call(call: ClientCall): Promise<Buffer | null>;
}

interface Registration {
  readonly peer: ClientPeer;
  readonly connection: number;
  readonly client: ClassicClient;
  /** The client as JSON, for detecting changes and estimating its size. */
  readonly text: string;
  readonly rights: Rights;
}

interface ReporterLimits {
  readonly quotas?: QuotaLimits | undefined;
  readonly usage: ClassicUsage;
}

type Change = ClientReport['changes'][number];

const pollMs = 10_000;
const timeoutMs = 2000;
const pauseMs = 250;
/** The maximum size of one report, and of the descriptions of all clients of this server, in characters. */
const reportCharsMax = 2 * 1024 * 1024;
export const charsMax = 80 * 1024 * 1024;

/**
 * Reports this gateway's classic clients to the leader of one broker group, and relays the leader's notices to them. A new leader
 * knows no clients, so it asks for a full report in its response to the long poll for notices.
 */
export class ClientReporter {
  readonly #backend: ClusterBackend;
  readonly #brokerGroup: string;
  readonly #onFailed: (error: unknown) => void;
  readonly #quotas: QuotaLimits;
  readonly #usage: ClassicUsage;
  readonly #id = randomUUID();
  readonly #registered = new Map<ClientPeer, Registration>();
  readonly #byClientId = new MultiMap<string, ClientPeer>();
  readonly #byConsumerGroup = new MultiMap<string, ClientPeer>();
  readonly #byProducerGroup = new MultiMap<string, ClientPeer>();
  /** The unreported changes by connection. The value is undefined if the connection has closed. */
  readonly #changed = new Map<number, Registration | undefined>();
  readonly #flusher = new Flusher(() => this.#report());
  readonly #closed = new AbortController();
  #needsRestart = true;
  /** Whether the broker group may still have brokers that do not know client keys. See `legacyChanges`. */
  #isLegacy = false;
  #sequence = 0;
  #connections = 0;
  #checks = 0;
  #isPolling = false;

  constructor(
    backend: ClusterBackend,
    brokerGroup: string,
    onFailed: (error: unknown) => void,
    { quotas = defaultQuotas, usage }: ReporterLimits,
  ) {
    this.#usage = usage;
    this.#quotas = quotas;
    this.#backend = backend;
    this.#brokerGroup = brokerGroup;
    this.#onFailed = onFailed;
  }

  /**
   * Registers or updates a client, and resolves when the leader knows it. Also resolves if no leader responds in time, because the
   * client is then reported to the next leader.
   */
  async register(peer: ClientPeer, client: ClassicClient, rights: Rights): Promise<Refusal | undefined> {
    const old = this.#registered.get(peer);
    const text = JSON.stringify(client);
    const refusal = this.#checkLimits(old, text, rights);
    if (refusal !== undefined) return refusal;
    const registration = {
      peer,
      connection: old?.connection ?? (this.#connections += 1),
      client,
      text,
      rights,
    };
    if (old !== undefined) this.#count(old, -1);
    this.#count(registration, 1);
    this.#registered.set(peer, registration);
    if (old?.text !== text) {
      if (old !== undefined) this.#index('delete', old);
      this.#index('add', registration);
      this.#changed.set(registration.connection, registration);
    }
    if (!this.#isPolling) this.#poll().catch(this.#onFailed);
    await this.#flusher.flush();
    return undefined;
  }

  #count({ rights: { user }, text }: Registration, rows: 1 | -1): void {
    this.#usage.add({ brokerGroup: this.#brokerGroup, user, rows, bytes: rows * text.length });
  }

  #checkLimits(old: Registration | undefined, text: string, rights: Rights): Refusal | undefined {
    const usage = this.#usage.of(this.#brokerGroup);
    const growth = text.length - (old?.text.length ?? 0);
    if (growth > 0 && usage.total.bytes + growth > charsMax)
      return refused('OVERLOADED', 'the subscriptions of the classic clients of this server exceed 80 MiB');
    if (growth > 0 && usage.of(rights.user).bytes + growth > charsMax * userShare)
      return refused(
        'LIMIT_EXCEEDED',
        `the classic clients of user ${rights.user} have too many subscriptions on this server; stop unused clients`,
      );
    if (old?.rights.user !== rights.user && usage.of(rights.user).rows >= this.#connectionsPerUser())
      return refused(
        'LIMIT_EXCEEDED',
        `user ${rights.user} has too many classic connections to this server; stop unused clients, or raise limits.classicConnectionsPerUser`,
      );
    return undefined;
  }

  /** Divides a user's share of the leader's table among the brokers, because the leader can only refuse a report as a whole. */
  #connectionsPerUser(): number {
    const group = this.#backend.view.groups.find(({ name }) => name === this.#brokerGroup);
    return Math.ceil(
      shareLimit(this.#quotas, 'classicConnections') / Math.max(1, group?.brokers.length ?? 0),
    );
  }

  remove(peer: ClientPeer): void {
    const registration = this.#registered.get(peer);
    if (registration === undefined) return;
    this.#registered.delete(peer);
    this.#index('delete', registration);
    this.#count(registration, -1);
    this.#changed.set(registration.connection, undefined);
    void this.#flusher.flush();
  }

  /** Stops reporting. The leader keeps the clients for a while, so that they can reconnect elsewhere without a rebalance. */
  close(): void {
    this.#closed.abort();
  }

  /** Returns the newest connection of a client, or undefined if the client is not connected to this gateway. */
  peerOf(key: string): ClientPeer | undefined {
    return this.#find(this.#byClientId, clientIdOf(key)).findLast(({ client }) => client.clientId === key)
      ?.peer;
  }

  #index(change: 'add' | 'delete', { peer, client }: Registration): void {
    this.#byClientId[change](clientIdOf(client.clientId), peer);
    for (const { group } of client.consumers) this.#byConsumerGroup[change](group, peer);
    for (const group of client.producerGroups) this.#byProducerGroup[change](group, peer);
  }

  /** Returns the registrations under a key, oldest connection first. */
  #find(index: MultiMap<string, ClientPeer>, key: string): Registration[] {
    return [...index.get(key)]
      .flatMap((peer) => this.#registered.get(peer) ?? [])
      .sort((a, b) => a.connection - b.connection);
  }

  async #report(): Promise<void> {
    const { signal } = this.#closed;
    const limits = { deadlineMs: this.#backend.clock.monotonicMs() + timeoutMs, signal };
    this.#followFormat();
    while (!signal.aborted && (this.#needsRestart || this.#changed.size > 0)) {
      const outcome = await this.#backend.call(
        reportClients,
        { brokerGroup: this.#brokerGroup, ...this.#nextReport() },
        limits,
      );
      if (outcome.kind !== 'done' || !outcome.value) this.#needsRestart = true;
      // The long poll retries after a failure.
      if (outcome.kind !== 'done' || this.#backend.clock.monotonicMs() >= limits.deadlineMs) return;
    }
  }

  #followFormat(): void {
    const group = this.#backend.view.groups.find(({ name }) => name === this.#brokerGroup);
    const isLegacy = formatOf(group ?? {}) < dataFormats.classicClientReports;
    this.#needsRestart ||= isLegacy !== this.#isLegacy;
    this.#isLegacy = isLegacy;
  }

  #nextReport(): ClientReport {
    const isRestart = this.#needsRestart;
    this.#needsRestart = false;
    if (isRestart) {
      this.#changed.clear();
      for (const registration of this.#registered.values())
        this.#changed.set(registration.connection, registration);
    }
    const changes: Change[] = [];
    let chars = 0;
    for (const [connection, registration] of this.#changed) {
      if (chars > reportCharsMax) break;
      this.#changed.delete(connection);
      changes.push({ connection, client: registration?.client });
      chars += registration?.text.length ?? 0;
    }
    return {
      reporter: this.#id,
      sequence: (this.#sequence += 1),
      isRestart,
      changes: this.#isLegacy ? changes.flatMap(legacyChanges) : changes,
    };
  }

  async #poll(): Promise<void> {
    const { signal } = this.#closed;
    this.#isPolling = true;
    try {
      while (!signal.aborted && this.#registered.size > 0) {
        await this.#flusher.flush();
        const request = {
          brokerGroup: this.#brokerGroup,
          reporter: this.#id,
          pollMs: this.#needsRestart ? 0 : pollMs,
        };
        const outcome = await this.#backend.call(pollNotices, request, {
          deadlineMs: this.#backend.clock.monotonicMs() + pollMs + timeoutMs,
          signal,
        });
        if (outcome.kind === 'done') for (const notice of outcome.value ?? []) this.#dispatch(notice);
        if (outcome.kind !== 'done' || this.#needsRestart) await delay(this.#backend.clock, pauseMs, signal);
        else if (outcome.value === null) this.#needsRestart = true;
      }
    } finally {
      this.#isPolling = false;
    }
  }

  #dispatch({ kind, to, id, payload }: Notice): void {
    if (kind === 'rebalance') {
      for (const peer of this.#byConsumerGroup.get(to)) peer.rebalance(to);
    } else if (kind === 'check') {
      // Any client can name any producer group, so the message goes only to a producer that may publish to its topic.
      const topic = messageView.topic(payload, 0);
      const producers = this.#find(this.#byProducerGroup, to).filter(({ rights }) =>
        rights.may('pub', 'topic', topic),
      );
      producers[(this.#checks += 1) % producers.length]?.peer.check({ record: payload, physicalOffset: id });
    } else this.#relay(id, { kind, to, payload }).catch(this.#onFailed);
  }

  async #relay(id: number, call: ClientCall): Promise<void> {
    const isLegacyEntry = ({ client }: Registration): boolean =>
      this.#isLegacy && client.consumers.length > 0;
    const peer = this.peerOf(call.to) ?? this.#find(this.#byClientId, call.to).findLast(isLegacyEntry)?.peer;
    const payload = (await peer?.call(call)) ?? null;
    await this.#backend.call(
      respondToCall,
      { brokerGroup: this.#brokerGroup, id, payload },
      detachedLimits(this.#backend.clock, timeoutMs),
    );
  }
}

/**
 * Reports one connection as two: its consumers under the plain client id, and the rest under the client key. Brokers before data
 * format 7 would pass keys to consumers, which would not find their own id in the list and would stop consuming.
 */
function legacyChanges({ connection, client }: Change): Change[] {
  const isSplit =
    client !== undefined && client.consumers.length > 0 && clientIdOf(client.clientId) !== client.clientId;
  return [
    { connection: 2 * connection, client: isSplit ? { ...client, consumers: [] } : client },
    {
      connection: 2 * connection + 1,
      client: isSplit ? { ...withClientId(client), producerGroups: [] } : undefined,
    },
  ];
}
