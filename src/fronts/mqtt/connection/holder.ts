import type { Failure } from '../../../errors/outcome.ts';
import type { OpenedSession, SessionOpen, SessionRef } from '../../../model/sessions/requests.ts';
import { delay, nextTurn } from '../../../runtime/clock.ts';
import { Holder } from '../../holder.ts';
import type { Subscribers } from '../delivery/contracts.ts';
import type { Problem } from '../wire/packets.ts';
import type { FrontContext } from './context.ts';
import { connectProblem, holderProblem, problems } from './problems.ts';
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

type Applicant = readonly [connection: HeldConnection, open: SessionOpen];

/** Opens the sessions of a broker's connections under one `Holder`, and closes all connections when that holder ends. */
export class ConnectionHolder {
  readonly steps: StepQueue;
  readonly #context: FrontContext;
  readonly #holder: Holder<HeldConnection>;
  /** All connections, including those whose session is not open yet. */
  readonly #connections = new Set<HeldConnection>();
  /** The connections that wait for an open request, oldest first. */
  readonly #applicants = new Map<HeldConnection, SessionOpen>();
  readonly #openRequests = new Set<Promise<void>>();
  #connectionNumber = 0;
  /** Undefined until the topic exists, and after all connections have been closed. */
  #subscribers: Subscribers | undefined;
  #markTimer: Disposable | undefined;

  constructor(context: FrontContext) {
    this.#context = context;
    this.#holder = new Holder({
      store: context.store,
      brokerName: context.brokerName,
      onRevoked: (connection, cause) => connection.close(problems[cause]),
      onFailed: (failure) => this.#onFailed(failure),
      onInternalError: (error) => context.gateway.onInternalError(error),
    });
    this.steps = new StepQueue(context, this.#holder, (failure) => this.#holder.fail(failure));
    this.#holder.supervise(this.#start());
  }

  get hasEnded(): boolean {
    return this.#holder.hasEnded;
  }

  get connections(): ReadonlySet<HeldConnection> {
    return this.#connections;
  }

  /** Opens the connection's session, and then calls its `start` or `close`, unless the connection is removed first. */
  open(connection: HeldConnection, open: Omit<SessionOpen, 'connection'>): void {
    this.#connections.add(connection);
    this.#connectionNumber += 1;
    this.#applicants.set(connection, { ...open, connection: this.#connectionNumber });
    if (this.#applicants.size > 1) return;
    const { clock } = this.#context.store;
    const gathered = this.#holder.acquiring === 0 ? nextTurn(clock) : delay(clock, openLingerMs);
    this.#holder.supervise(gathered.then(() => this.#openWaiting()));
  }

  remove(connection: HeldConnection): void {
    this.#connections.delete(connection);
    this.#applicants.delete(connection);
    this.#holder.owners.delete(connection.ref.epoch);
  }

  /** Closes all connections. Their closes remain in `steps` until they are stored. */
  end(problem: Problem): void {
    if (this.hasEnded) return;
    this.#holder.end();
    this.#closeAll(problem);
  }

  /**
   * Closes all connections, and resolves when their closes are stored. This includes the sessions that are still being opened,
   * whose wills the leader would otherwise publish as if the broker had died.
   */
  async closeSessions(problem: Problem): Promise<void> {
    this.#closeAll(problem);
    await Promise.allSettled(this.#openRequests);
    await this.steps.flush();
  }

  #closeAll(problem: Problem): void {
    this.#markTimer?.[Symbol.dispose]();
    this.#applicants.clear();
    for (const connection of this.#connections) connection.close(problem);
    this.#subscribers?.close();
    this.#subscribers = undefined;
  }

  async #start(): Promise<void> {
    const ready = await this.#holder.ready;
    if (ready.kind !== 'done' || this.hasEnded) return;
    const subscribers = this.#context.createSubscribers();
    this.#subscribers = subscribers;
    this.#openWaiting();
    this.#markTimer = this.#context.store.clock.every(markEveryMs, () => {
      const mark = this.steps.hasMark ? undefined : subscribers.nextMark();
      if (mark !== undefined) this.steps.mark(mark);
    });
  }

  #openWaiting(): void {
    const subscribers = this.#subscribers;
    if (subscribers === undefined) return;
    while (this.#applicants.size > 0 && this.#holder.acquiring < openRequestsMax) {
      const request = this.#openSessions(this.#takeApplicants(), subscribers);
      this.#openRequests.add(request);
      this.#holder.supervise(request.finally(() => this.#openRequests.delete(request)));
    }
  }

  #takeApplicants(): readonly Applicant[] {
    const taken: Applicant[] = [];
    for (const applicant of this.#applicants) {
      this.#applicants.delete(applicant[0]);
      if (taken.push(applicant) === opensPerRequest) break;
    }
    return taken;
  }

  async #openSessions(applicants: readonly Applicant[], subscribers: Subscribers): Promise<void> {
    const request = { holder: this.#holder.id, opens: applicants.map(([, open]) => open) };
    const bytes = request.opens.reduce((sum, { will }) => sum + (will?.record.length ?? 0), 0);
    await this.#holder.acquire(
      () => this.#holder.retry((limits) => this.#context.store.open(request, limits), bytes),
      (outcome, findMissed) => {
        if (outcome.kind === 'unknown' || this.hasEnded) return;
        const opened = new Map<number, HeldConnection>();
        for (const [index, [connection]] of applicants.entries()) {
          const result = outcome.kind === 'done' ? outcome.value[index] : outcome;
          if (result === undefined)
            throw new Error('the leader did not respond to every session of an open request');
          if (result.kind === 'refused') connection.close(connectProblem(result));
          else {
            opened.set(result.session.epoch, connection);
            this.#holder.owners.set(result.session.epoch, connection);
            connection.start(result, subscribers);
          }
        }
        for (const [connection, cause] of findMissed(opened)) connection.close(problems[cause]);
      },
    );
    this.#openWaiting();
  }

  #onFailed(failure: Failure): void {
    const { logger, store } = this.#context;
    if (this.#connections.size > 0)
      logger.warn(
        { topic: store.topic, connections: this.#connections.size, reason: failure.message },
        'closing all MQTT connections, because their sessions cannot be stored',
      );
    this.#closeAll(holderProblem(failure));
  }
}
