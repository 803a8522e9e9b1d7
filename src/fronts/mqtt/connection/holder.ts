import { setMaxListeners } from 'node:events';
import { setImmediate, setTimeout } from 'node:timers/promises';
import type { Failure } from '../../../errors/outcome.ts';
import { isTransient } from '../../../errors/retry-policy.ts';
import type {
  OpenedSession,
  SessionOpen,
  SessionRef,
  WatchSessionsResult,
} from '../../../model/sessions/requests.ts';
import { sessionTimes } from '../../../model/sessions/session.ts';
import { systemClock } from '../../../runtime/clock.ts';
import { newHolderId, revokedAmong, watchHolder } from '../../holder-watch.ts';
import type { Subscribers } from '../delivery/contracts.ts';
import type { Problem } from '../wire/packets.ts';
import type { FrontContext } from './context.ts';
import { connectProblem, problems } from './problems.ts';
import { retry, type RetryLimits } from '../../retry.ts';
import { StepQueue } from './step-queue.ts';

const markEveryMs = 1000;
/** The number of sessions in one open request. */
const opensPerRequest = 256;
/** Several open requests may be in flight, because a takeover delays its whole request. */
const openRequestsMax = 16;
/**
 * How long new connections wait for an open request in flight before they start another. Node.js accepts one connection per turn
 * of the event loop, so each connection of a reconnect storm would otherwise need a request of its own.
 */
const openLingerMs = 20;

/** A connection, as its holder sees it. */
export interface HeldConnection {
  readonly ref: SessionRef;
  start(opened: OpenedSession, subscribers: Subscribers): void;
  close(problem: Problem): void;
  checkDrain(): void;
}

interface Applicant {
  readonly connection: HeldConnection;
  readonly open: SessionOpen;
}

/**
 * Holds the sessions of a broker's connections under one holder id. If it no longer knows what the leader has stored, it closes
 * all connections and ends. The leader then disconnects any session that is left, and the front creates a new holder.
 */
export class Holder {
  readonly steps: StepQueue;
  readonly #context: FrontContext;
  readonly #id: string;
  readonly #ended = new AbortController();
  /** All connections, including those whose session is not open yet. */
  readonly #connections = new Set<HeldConnection>();
  readonly #byEpoch = new Map<number, HeldConnection>();
  readonly #applicants: Applicant[] = [];
  /** For each open request in flight, the revocations that have arrived meanwhile. They may concern the sessions that it opens. */
  readonly #opening = new Set<WatchSessionsResult[]>();
  #connectionNumber = 0;
  /** Undefined until the topic exists. */
  #subscribers: Subscribers | undefined;

  constructor(context: FrontContext) {
    this.#context = context;
    this.#id = newHolderId(context.brokerName);
    this.steps = new StepQueue(context, this.#id, (failure) => this.#fail(failure));
    setMaxListeners(0, this.#ended.signal);
    this.#supervise(this.#run());
  }

  get hasEnded(): boolean {
    return this.#ended.signal.aborted;
  }

  get connections(): ReadonlySet<HeldConnection> {
    return this.#connections;
  }

  /** Opens the connection's session, and then calls its `start` or `close`. */
  open(connection: HeldConnection, open: Omit<SessionOpen, 'connection'>): void {
    this.#connections.add(connection);
    this.#connectionNumber += 1;
    this.#applicants.push({ connection, open: { ...open, connection: this.#connectionNumber } });
    if (this.#applicants.length > 1) return;
    const gathered = this.#opening.size === 0 ? setImmediate() : setTimeout(openLingerMs);
    this.#supervise(gathered.then(() => this.#openWaiting()));
  }

  remove(connection: HeldConnection): void {
    this.#connections.delete(connection);
    this.#byEpoch.delete(connection.ref.epoch);
  }

  /** Closes all connections. Their closes remain in `steps` until they are stored. */
  end(problem: Problem): void {
    if (this.hasEnded) return;
    this.#ended.abort();
    this.#applicants.length = 0;
    for (const connection of this.#connections) connection.close(problem);
    this.#subscribers?.close();
  }

  get #retryLimits(): RetryLimits {
    return { timeoutMs: sessionTimes.isolationMs, signal: this.#ended.signal };
  }

  async #run(): Promise<void> {
    const { store, createSubscribers } = this.#context;
    const ensured = await retry((limits) => store.ensureTopic(limits), this.#retryLimits);
    if (this.hasEnded) return;
    if (ensured.kind !== 'done') return this.#fail(ensured);
    const subscribers = createSubscribers();
    this.#subscribers = subscribers;
    this.#openWaiting();
    const marks = systemClock.every(markEveryMs, () => {
      const mark = this.hasEnded || this.steps.hasMark ? undefined : subscribers.nextMark();
      if (mark !== undefined) this.steps.mark(mark);
    });
    await this.#watch().finally(() => marks[Symbol.dispose]());
  }

  async #watch(): Promise<void> {
    const failure = await watchHolder(this.#context.store, this.#id, this.#ended.signal, (result) => {
      for (const missed of this.#opening) missed.push(result);
      revoke(this.#byEpoch, result);
    });
    if (failure !== undefined) this.#fail(failure);
  }

  #openWaiting(): void {
    const subscribers = this.#subscribers;
    if (subscribers === undefined) return;
    while (this.#applicants.length > 0 && this.#opening.size < openRequestsMax)
      this.#supervise(this.#openSessions(this.#applicants.splice(0, opensPerRequest), subscribers));
  }

  async #openSessions(applicants: readonly Applicant[], subscribers: Subscribers): Promise<void> {
    const missed: WatchSessionsResult[] = [];
    const request = { holder: this.#id, opens: applicants.map(({ open }) => open) };
    const bytes = request.opens.reduce((sum, { will }) => sum + (will?.record.length ?? 0), 0);
    this.#opening.add(missed);
    const outcome = await retry((limits) => this.#context.store.open(request, limits), {
      ...this.#retryLimits,
      bytes,
    });
    this.#opening.delete(missed);
    if (this.hasEnded) return;
    if (outcome.kind === 'unknown') return this.#fail(outcome);
    const opened = new Map<number, HeldConnection>();
    for (const [index, { connection }] of applicants.entries()) {
      const result = outcome.kind === 'done' ? outcome.value[index] : outcome;
      if (result === undefined)
        throw new Error('the leader did not respond to every session of an open request');
      if (result.kind === 'refused') connection.close(connectProblem(result));
      else {
        opened.set(result.session.epoch, connection);
        this.#byEpoch.set(result.session.epoch, connection);
        connection.start(result, subscribers);
      }
    }
    for (const result of missed) revoke(opened, result);
    this.#openWaiting();
  }

  #fail(failure: Failure): void {
    if (this.hasEnded) return;
    const { logger, store } = this.#context;
    if (this.#connections.size > 0)
      logger.warn(
        { topic: store.topic, connections: this.#connections.size, reason: failure.message },
        'closing all MQTT connections, because their sessions cannot be stored',
      );
    const isPermanent = failure.kind === 'refused' && !isTransient(failure);
    this.end(isPermanent ? unavailableBecause(failure.message) : problems.unavailable);
  }

  #supervise(task: Promise<void>): void {
    task.catch((error: unknown) => {
      this.#context.gateway.onInternalError(error);
      this.end(problems.unavailable);
    });
  }
}

function unavailableBecause(text: string): Problem {
  return { code: problems.unavailable.code, text };
}

function revoke(byEpoch: ReadonlyMap<number, HeldConnection>, result: WatchSessionsResult): void {
  for (const [connection, cause] of revokedAmong(byEpoch, result)) connection.close(problems[cause]);
}
