import { userOf } from '../../model/identity/client-key.ts';
import type { Clock } from '../../runtime/clock.ts';
import { Publishers, type CommandStream } from './publishers.ts';
import { SharedIdDetector, type ClientOrigin } from './shared-ids.ts';

/** A long-lived stream on which the server sends commands to a client, such as RocketMQ's Telemetry stream. */
export interface ClientStream extends CommandStream {
  /** The address by which the client reached this process. */
  readonly authority: string;
  /** Ends the stream without an error. The server does this to a client's oldest stream when the client has too many streams. */
  end(): void;
  /** Ends the stream with an error, so that the client reconnects to this server or another one. */
  close(reason: string): void;
}

/**
 * This process's in-memory state for one client id. A client can lose its streams without noticing and then does not reopen them,
 * so correctness must not depend on this state.
 */
interface ClientSession {
  readonly clientId: string;
  /** The time of the last request, in monotonic ms. */
  lastSeenMs: number;
  /** When the client was last reported to the leaders as alive, in monotonic ms. */
  lastReportedMs: number;
  /** Maps each of the client's streams, oldest first, to the topics that the client publishes to. */
  readonly streams: Map<ClientStream, readonly string[]>;
  /**
   * Detects whether several consumers share this client id. It is absent until the client receives messages with automatically
   * renewed leases.
   */
  receivers?: SharedIdDetector;
}

/** Identifies a stream among all processes of a broker. A newer stream has a greater rank. */
export interface RankedStream {
  readonly authority: string;
  readonly rank: string;
}

/** A client's session expires this long after its last request. */
const leaseMs = 120_000;
const sweepEveryMs = 10_000;
const sessionsMax = 100_000;
/**
 * The maximum number of Telemetry streams per client id. A client needs several streams if it reaches this process under several
 * addresses.
 */
const streamsPerClientMax = 16;

/** A bounded table of client sessions, keyed by client id (`x-mq-client-id`). Expired sessions are removed lazily. */
export class SessionTable {
  readonly #sessions = new Map<string, ClientSession>();
  /** Each user's sessions, oldest first. */
  readonly #byUser = new Map<string, Set<ClientSession>>();
  readonly publishers = new Publishers();
  readonly #ranks = new WeakMap<ClientStream, string>();
  /** For each stream, the ranks of the newer streams in other processes that supersede it. */
  readonly #supersededBy = new WeakMap<ClientStream, Set<string>>();
  readonly #clock: Clock;
  #lastSweepMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#lastSweepMs = clock.monotonicMs();
  }

  /** The number of known clients. */
  get size(): number {
    return this.#sessions.size;
  }

  /** The number of open streams of all clients. */
  get streams(): number {
    let streams = 0;
    for (const session of this.#sessions.values()) streams += session.streams.size;
    return streams;
  }

  /** Whether the client has a session. Returns false once the client has announced its shutdown. */
  knows(clientId: string): boolean {
    return this.#sessions.has(clientId);
  }

  /** Renews the client's session, creating it if necessary. */
  touch(clientId: string): ClientSession {
    const now = this.#clock.monotonicMs();
    this.#sweep(now);
    let session = this.#sessions.get(clientId);
    if (session === undefined) {
      session = {
        clientId,
        lastSeenMs: now,
        lastReportedMs: -Infinity,
        streams: new Map(),
      };
      this.#makeRoom();
      this.#sessions.set(clientId, session);
      const user = userOf(clientId);
      this.#byUser.set(user, (this.#byUser.get(user) ?? new Set<ClientSession>()).add(session));
    }
    session.lastSeenMs = now;
    return session;
  }

  noteReceiver(clientId: string, origin: ClientOrigin): void {
    (this.touch(clientId).receivers ??= new SharedIdDetector()).note(origin, this.#clock.monotonicMs());
  }

  /**
   * Records that the client at `origin` is shutting down. Returns true if a different client still receives messages under the
   * same client id.
   */
  leave(clientId: string, origin: ClientOrigin): boolean {
    return this.#sessions.get(clientId)?.receivers?.leave(origin, this.#clock.monotonicMs()) === true;
  }

  /**
   * Adds a stream to the client's session. Returns true if the client id already had a stream to the same server address. In that
   * case, either the client lost its older stream or a new client is reusing the id. The older stream stays attached, because
   * RocketMQ's Rust client keeps both streams open and ends the newer one first.
   */
  attach(clientId: string, stream: ClientStream, rank = ''): boolean {
    this.#ranks.set(stream, rank);
    const { streams } = this.touch(clientId);
    const isKnown = streamsBy(stream.authority, streams).length > 0;
    streams.set(stream, []);
    const [oldest] = streams.keys();
    if (oldest !== undefined && streams.size > streamsPerClientMax) {
      this.detach(clientId, oldest);
      oldest.end();
    }
    return isKnown;
  }

  /** Returns the client's streams to the same server address that are older than the given stream of another process. */
  olderStreams(clientId: string, { authority, rank }: RankedStream): readonly ClientStream[] {
    const streams = this.#sessions.get(clientId)?.streams;
    if (streams === undefined) return [];
    return streamsBy(authority, streams).filter((stream) => (this.#ranks.get(stream) ?? '') < rank);
  }

  /**
   * Records whether a stream in another process of this broker supersedes the client's older streams. A superseded stream receives no
   * transaction checks, unless it proves to be alive by announcing its topics again.
   */
  supersede(clientId: string, newer: RankedStream, isSuperseded: boolean): void {
    const streams = this.#sessions.get(clientId)?.streams;
    if (streams === undefined) return;
    for (const stream of this.olderStreams(clientId, newer)) {
      const ranks = this.#supersededBy.get(stream) ?? new Set<string>();
      ranks[isSuperseded ? 'add' : 'delete'](newer.rank);
      if (ranks.size === 0) this.#supersededBy.delete(stream);
      else this.#supersededBy.set(stream, ranks);
    }
    this.#choosePublisher(newer.authority, streams);
  }

  /** Records the topics that the client publishes to. Does nothing if the stream is no longer attached. */
  publishes(clientId: string, stream: ClientStream, topics: readonly string[]): void {
    const streams = this.#sessions.get(clientId)?.streams;
    if (streams?.has(stream) !== true) return;
    streams.set(stream, topics);
    this.#supersededBy.delete(stream);
    this.#choosePublisher(stream.authority, streams);
  }

  detach(clientId: string, stream: ClientStream): void {
    this.publishers.remove(stream);
    const streams = this.#sessions.get(clientId)?.streams;
    if (streams?.delete(stream) === true) this.#choosePublisher(stream.authority, streams);
  }

  /**
   * Chooses which of a client's streams to the server address `authority` receives transaction checks. Picks the newest stream on
   * which the client has announced topics, because older streams may be dead.
   */
  #choosePublisher(authority: string, streams: ClientSession['streams']): void {
    const same = streamsBy(authority, streams);
    for (const stream of same) this.publishers.remove(stream);
    const newest = same.findLast(
      (stream) => streams.get(stream)?.length !== 0 && !this.#supersededBy.has(stream),
    );
    if (newest !== undefined) this.publishers.set(newest, streams.get(newest) ?? []);
  }

  /**
   * Removes a client that has shut down. The client's streams are left open, because RocketMQ's Node.js client crashes if a
   * stream fails after shutdown.
   */
  remove(clientId: string): void {
    const session = this.#sessions.get(clientId);
    if (session === undefined) return;
    for (const stream of session.streams.keys()) this.publishers.remove(stream);
    this.#sessions.delete(clientId);
    const user = userOf(clientId);
    const ofUser = this.#byUser.get(user);
    ofUser?.delete(session);
    if (ofUser?.size === 0) this.#byUser.delete(user);
  }

  /** Removes a client that shut down at the monotonic time `leftMs`. Returns false, and keeps the session, if its id was used since. */
  removeUnlessReturned(clientId: string, leftMs: number): boolean {
    if ((this.#sessions.get(clientId)?.lastSeenMs ?? -Infinity) > leftMs) return false;
    this.remove(clientId);
    return true;
  }

  /** Closes every stream, for example because the process is stopping. */
  closeStreams(reason: string): void {
    for (const { streams } of this.#sessions.values())
      for (const stream of streams.keys()) stream.close(reason);
  }

  /** Removes expired sessions. A session with an open stream is kept, because its client may just be idle. */
  #sweep(now: number): void {
    if (now - this.#lastSweepMs < sweepEveryMs) return;
    this.#lastSweepMs = now;
    for (const session of this.#sessions.values())
      if (now - session.lastSeenMs > leaseMs && session.streams.size === 0) this.remove(session.clientId);
  }

  /** If the table is full, evicts the oldest session of the user who has the most. That client's next request creates a new one. */
  #makeRoom(): void {
    if (this.#sessions.size < sessionsMax) return;
    const [first] = [...this.#byUser.values()].reduce((a, b) => (b.size > a.size ? b : a));
    if (first === undefined) return;
    this.remove(first.clientId);
    for (const stream of first.streams.keys()) stream.close('too many clients');
  }
}

/** Returns a client's streams to the server address `authority`, oldest first. */
function streamsBy(authority: string, streams: ClientSession['streams']): readonly ClientStream[] {
  return [...streams.keys()].filter((stream) => stream.authority === authority);
}
