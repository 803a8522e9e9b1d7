import { workerLostCall, type SiblingCall, type Siblings } from '../../../gateway/api.ts';
import { responseCodes } from '../../../proto/remoting/codes.ts';
import type { Command } from '../../../proto/remoting/command.ts';
import type { Clock } from '../../../runtime/clock.ts';
import type { Response } from '../response.ts';
import type { Session } from '../session.ts';

/** How long a failure is remembered. It covers the client's timeout for the offset query and its next request. */
const rememberedMs = 15_000;
/** A client may reconnect up to this long before the core reports the loss of the client's worker. */
const lossDelayMs = 5000;
/**
 * Clients time out after 5 s, and the core reports a stalled worker after 2 s. That report is in time only for a query that was
 * younger than 3 s when the stall began.
 */
const slowQueryMs = 2000;
/** The key of a failure that applies to every client and queue. */
const everyQuery = '*';
const entriesMax = 100_000;
const entriesPerConnectionMax = 256;
const keyCharsMax = 256;

/** The start is a wall-clock time, because each process has its own monotonic clock. */
const failedCall: SiblingCall<[keys: readonly string[], startedAtMs: number], void> = { name: 'failedQuery' };

interface Request {
  readonly session: Pick<Session, 'membership' | 'openedMs'>;
  readonly command: Pick<Command, 'fields'>;
  /** Undefined if the credentials were missing or wrong. */
  readonly user: string | undefined;
}

interface QueryResult {
  readonly hasFailed: boolean;
  readonly startMs: number;
  readonly untilMs: number;
}
/** The latest result for each key, oldest first. */
type Results = Map<string, QueryResult>;

/**
 * Remembers the offset queries that failed. The Java 4.x and C++ clients take a failed query to mean that the consumer group is
 * new, and then ask for the end of the queue. If that request succeeded, they would skip the whole backlog.
 *
 * A client may reconnect in between, so a failure also applies to the same user's newer connections, unless heartbeats show that
 * they belong to other clients. Hosts identify nothing, because all clients behind a load balancer have the same one.
 *
 * Nobody knows which queries a lost gateway worker held, so its loss counts as a failure of every query. A slow query counts as
 * failed in the broker's other processes, because its own process could stall just before the client times out.
 */
export class FailedQueries {
  readonly #clock: Clock;
  readonly #siblings: Siblings;
  readonly #byConnection = new WeakMap<Request['session'], Results>();
  readonly #byClient: Results = new Map();

  constructor(clock: Clock, siblings: Siblings) {
    this.#clock = clock;
    this.#siblings = siblings;
    siblings.serve(failedCall, (keys, startedAtMs) => {
      const nowMs = clock.monotonicMs();
      const startMs = nowMs - Math.max(0, clock.wallMs() - startedAtMs);
      const result = { hasFailed: true, startMs, untilMs: nowMs + rememberedMs };
      for (const key of keys) this.#remember(this.#byClient, key, result, entriesMax);
    });
    siblings.serve(workerLostCall, () => {
      const nowMs = clock.monotonicMs();
      const result = { hasFailed: true, startMs: nowMs - lossDelayMs, untilMs: nowMs + rememberedMs };
      this.#remember(this.#byClient, everyQuery, result, entriesMax);
    });
  }

  /** Reports a query to the other processes if it is slow. Dispose of the result when the query has ended. */
  watch(request: Request): Disposable {
    const startMs = this.#clock.monotonicMs();
    return this.#clock.after(slowQueryMs, () => this.#share(keysOf(request), startMs));
  }

  /** Records the response to an offset query. Undefined means that the query got no response. */
  note(request: Request, response: Response | undefined, startMs: number): void {
    const { session, command, user } = request;
    const hasFailed = isFailure(response);
    const result = { hasFailed, startMs, untilMs: this.#clock.monotonicMs() + rememberedMs };
    const queue = queueOf(command);
    const own = this.#byConnection.get(session) ?? new Map<string, QueryResult>();
    this.#byConnection.set(session, own);
    this.#remember(own, queue, result, entriesPerConnectionMax);
    // Without authentication, all clients are one user. Only a timeout then outlives its connection, because no client can cause one.
    if (!hasFailed || user === undefined || (user === '' && response !== undefined)) return;
    const keys = keysOf(request);
    for (const key of keys) this.#remember(this.#byClient, key, result, entriesMax);
    this.#share(keys, startMs);
  }

  #share(keys: readonly string[], startMs: number): void {
    this.#siblings.tell(failedCall, keys, this.#clock.wallMs() - (this.#clock.monotonicMs() - startMs));
  }

  has({ session, command, user }: Request): boolean {
    const queue = queueOf(command);
    const own = recall(this.#clock, this.#byConnection.get(session), queue);
    if (own !== undefined) return own.hasFailed;
    const clients = session.membership === undefined ? ['any'] : ['unknown', clientOf(session)];
    return [everyQuery, ...clients.map((client) => `${user} ${client} ${queue}`)].some(
      (key) => session.openedMs >= (recall(this.#clock, this.#byClient, key)?.startMs ?? Infinity),
    );
  }

  /** Keeps the earliest `startMs`, so that a second failure does not exempt a client that reconnected after the first. */
  #remember(results: Results, key: string, result: QueryResult, sizeMax: number): void {
    const startMs = Math.min(result.startMs, recall(this.#clock, results, key)?.startMs ?? Infinity);
    results.delete(key);
    for (const [oldest, { untilMs }] of results) {
      if (untilMs > this.#clock.monotonicMs() && results.size < sizeMax) break;
      results.delete(oldest);
    }
    results.set(key, { ...result, startMs });
  }
}

function isFailure(response: Response | undefined): boolean {
  return (
    response === undefined || (response.code !== undefined && response.code !== responseCodes.queryNotFound)
  );
}

/** Returns a copy, because a substring would keep the whole request header in memory. */
function bounded(text: string): string {
  return Buffer.from(text.slice(0, keyCharsMax)).toString();
}

function keysOf({ session, command, user = '' }: Request): string[] {
  return ['any', clientOf(session)].map((client) => `${bounded(user)} ${client} ${queueOf(command)}`);
}

function queueOf({ fields }: Request['command']): string {
  return bounded(`${fields['queueId']} ${fields['topic']}`);
}

function clientOf({ membership }: Request['session']): string {
  return membership === undefined ? 'unknown' : bounded(`id ${membership.client.clientId}`);
}

function recall(clock: Clock, results: Results | undefined, key: string): QueryResult | undefined {
  const result = results?.get(key);
  return result !== undefined && result.untilMs > clock.monotonicMs() ? result : undefined;
}
