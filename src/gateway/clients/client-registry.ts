import { userShare } from '../../config/quotas.ts';
import type { ClientIdentity, ClientRecord, ConsumedTopic } from '../../model/clients.ts';
import { Usage } from '../../model/quotas.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { Rights } from '../access/rights.ts';

export const registryLimits = {
  /** The number of records. A client has one for each of its streams and connections. */
  records: 25_000,
  /** The number of topics in one record. */
  topicsPerRecord: 1000,
  /** The number of topics in all records together. */
  topics: 125_000,
  /** The length to which a text from a client is truncated. */
  textChars: 512,
  /** How long a client without a stream stays listed after its last request. It exceeds the longest long poll. */
  idleMs: 30_000,
} as const;

/** A client's record in the registry. Repeating a topic costs one lookup, so a front can report the topic of every request. */
export interface TrackedClient {
  produces(topic: string): void;
  /** @param group the consumer group, or '' if the client reads without one */
  consumes(topic: string, group: string): void;
  /** Replaces the client's identity and forgets what it consumes, for protocols in which a client announces both again. */
  reintroduce(identity: ClientIdentity): void;
  /** Removes the record. Later calls have no effect. */
  close(): void;
}

export interface ClientListing {
  readonly records: readonly ClientRecord[];
  /** Whether clients are missing from `records` because a registry was full or a gateway worker did not respond. */
  readonly isTruncated: boolean;
  /** @default false */
  readonly hasUnresponsiveWorker?: boolean;
}

/** The state that the registry shares with its entries. */
interface Table {
  readonly listed: Set<Entry>;
  /** The number of open entries that did not fit into `listed`. */
  unlisted: number;
  readonly records: Usage;
  readonly topics: Usage;
}

function hasRoom(table: Table, kind: 'records' | 'topics', { user }: Rights): boolean {
  const limit = registryLimits[kind];
  return table[kind].total.rows < limit && table[kind].of(user).rows < limit * userShare;
}

/**
 * Records the producers and consumers that are connected to this process, for all protocols. The records are only shown to
 * operators, so a full registry never refuses a client.
 */
export class ClientRegistry {
  readonly #table: Table = { listed: new Set(), unlisted: 0, records: new Usage(), topics: new Usage() };
  /** The entries that expire, by user and then by client id. */
  readonly #expiring = new Map<string, Map<string, Entry>>();
  /** The client ids of the entries that expire, by the address of the connection that created them. */
  readonly #byAddress = new Map<string, Map<Entry, string>>();
  readonly #clock: Clock;
  #sweptMs: number;
  /** When an expiring entry last did not fit. */
  #overflowMs = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#sweptMs = clock.monotonicMs();
  }

  /** Lists a client until the front closes the returned record, which it must do when the stream or connection ends. */
  open(rights: Rights, identity: ClientIdentity): TrackedClient {
    return this.#add(rights, identity);
  }

  /**
   * Lists a client that sends separate requests, until its connection closes or it has been idle for `registryLimits.idleMs`.
   * @param identify is called with `source` only if the client is not listed yet
   */
  touch<T>(rights: Rights, id: string, source: T, identify: (source: T) => ClientIdentity): TrackedClient {
    let entry = this.#expiring.get(rights.user)?.get(id);
    if (entry === undefined || entry.rights.isRevoked === true) {
      this.forget(rights, id);
      entry = this.#add(rights, identify(source));
      if (this.#table.listed.has(entry)) {
        const ofUser = this.#expiring.get(rights.user) ?? new Map<string, Entry>();
        this.#expiring.set(rights.user, ofUser.set(id, entry));
        const ofAddress = this.#byAddress.get(entry.address) ?? new Map<Entry, string>();
        this.#byAddress.set(entry.address, ofAddress.set(entry, id));
      } else {
        entry.close();
        this.#overflowMs = this.#clock.monotonicMs();
      }
    }
    // The client may have switched to another secret key or token.
    entry.rights = rights;
    entry.touchedMs = this.#clock.monotonicMs();
    return entry;
  }

  /** Removes the record that `touch` created, because the client has shut down. */
  forget({ user }: Rights, id: string): void {
    const ofUser = this.#expiring.get(user);
    const entry = ofUser?.get(id);
    if (ofUser === undefined || entry === undefined) return;
    entry.close();
    ofUser.delete(id);
    if (ofUser.size === 0) this.#expiring.delete(user);
    const ofAddress = this.#byAddress.get(entry.address);
    ofAddress?.delete(entry);
    if (ofAddress?.size === 0) this.#byAddress.delete(entry.address);
  }

  /** Removes the records that `touch` created for a connection. A client that has reconnected is listed again by its next request. */
  disconnected(address: string): void {
    for (const [entry, id] of this.#byAddress.get(address) ?? []) this.forget(entry.rights, id);
  }

  list(): ClientListing {
    this.#sweep();
    const hasOverflowed = this.#clock.monotonicMs() - this.#overflowMs <= registryLimits.idleMs;
    return {
      records: [...this.#table.listed].map((entry) => entry.record()),
      isTruncated: this.#table.unlisted > 0 || hasOverflowed,
    };
  }

  #add(rights: Rights, identity: ClientIdentity): Entry {
    if (this.#clock.monotonicMs() - this.#sweptMs > registryLimits.idleMs) this.#sweep();
    return new Entry(this.#table, rights, identity, this.#clock.wallMs());
  }

  #sweep(): void {
    this.#sweptMs = this.#clock.monotonicMs();
    for (const ofUser of this.#expiring.values())
      for (const [id, entry] of ofUser)
        if (this.#sweptMs - entry.touchedMs > registryLimits.idleMs || entry.rights.isRevoked === true)
          this.forget(entry.rights, id);
  }
}

class Entry implements TrackedClient {
  rights: Rights;
  readonly address: string;
  touchedMs = 0;
  readonly #table: Table;
  readonly #sinceMs: number;
  readonly #produces = new Set<string>();
  /** The consumed topics of each consumer group. */
  readonly #consumes = new Map<string, Set<string>>();
  #identity: ClientIdentity;
  #state: 'listed' | 'unlisted' | 'closed';
  #topics = 0;
  readonly #more = { producesMore: false, consumesMore: false };

  constructor(table: Table, rights: Rights, identity: ClientIdentity, sinceMs: number) {
    this.#table = table;
    this.#sinceMs = sinceMs;
    this.rights = rights;
    this.address = identity.address;
    this.#identity = truncated(identity);
    this.#state = hasRoom(table, 'records', rights) ? 'listed' : 'unlisted';
    if (this.#state === 'listed') {
      table.listed.add(this);
      table.records.add(rights.user, 1);
    } else table.unlisted += 1;
  }

  produces(topic: string): void {
    if (this.#produces.has(topic) || !this.rights.may('pub', 'topic', topic)) return;
    if (this.#reserve(topic, 'producesMore')) this.#produces.add(topic);
  }

  consumes(topic: string, group: string): void {
    const topics = this.#consumes.get(group);
    if (topics?.has(topic) === true || !this.rights.may('sub', 'topic', topic)) return;
    if (group !== '' && !this.rights.may('sub', 'group', group)) return;
    if (this.#reserve(topic, 'consumesMore'))
      this.#consumes.set(group, (topics ?? new Set<string>()).add(topic));
  }

  reintroduce(identity: ClientIdentity): void {
    this.#identity = truncated(identity);
    this.#consumes.clear();
    this.#more.consumesMore = false;
    this.#release(this.#topics - this.#produces.size);
  }

  close(): void {
    if (this.#state === 'unlisted') this.#table.unlisted -= 1;
    this.#state = 'closed';
    if (this.#table.listed.delete(this)) this.#table.records.add(this.rights.user, -1);
    this.#produces.clear();
    this.#consumes.clear();
    this.#release(this.#topics);
  }

  record(): ClientRecord {
    const consumes = [...this.#consumes].flatMap(([group, topics]) =>
      [...topics].map((topic): ConsumedTopic => ({ topic, group })),
    );
    return {
      ...this.#identity,
      user: this.rights.user,
      subject: this.rights.subject?.name ?? '',
      usesOldSecret: this.rights.usesOldSecret === true,
      sinceMs: this.#sinceMs,
      produces: [...this.#produces],
      consumes,
      ...this.#more,
    };
  }

  /** Counts one more topic against the limits. Returns false if the topic must not be recorded. */
  #reserve(topic: string, overflow: 'producesMore' | 'consumesMore'): boolean {
    if (this.#state !== 'listed' || topic.length > registryLimits.textChars) return false;
    if (this.#topics >= registryLimits.topicsPerRecord || !hasRoom(this.#table, 'topics', this.rights)) {
      this.#more[overflow] = true;
      return false;
    }
    this.#topics += 1;
    this.#table.topics.add(this.rights.user, 1);
    return true;
  }

  #release(topics: number): void {
    this.#topics -= topics;
    this.#table.topics.add(this.rights.user, -topics);
  }
}

function truncated({ id, protocol, library, version, address }: ClientIdentity): ClientIdentity {
  return { protocol, address, id: shortCopy(id), library: shortCopy(library), version: shortCopy(version) };
}

/** Truncates a text. The result is a copy, because a substring would keep the whole text in memory. */
function shortCopy(text: string): string {
  const { textChars } = registryLimits;
  return text.length <= textChars ? text : Buffer.from(text.slice(0, textChars)).toString();
}
