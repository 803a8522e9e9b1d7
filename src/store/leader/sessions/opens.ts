import { hash } from 'node:crypto';
import { done, refused, unknown, type Outcome, type Refusal } from '../../../errors/outcome.ts';
import { leaderCauses } from '../../../model/sessions/client-events.ts';
import type {
  OpenedSession,
  OpenSessionsRequest,
  OpenSessionsResult,
  SessionOpen,
} from '../../../model/sessions/requests.ts';
import { sessionTimes } from '../../../model/sessions/session.ts';
import type { Reply } from '../../api.ts';
import { willBytes, type RowKey, type SessionRow } from '../../codecs/session-rows.ts';
import { resumableFrom } from '../../sessions/oldest-session.ts';
import { sessionNeed, transientSessionNeed } from '../memory-admission.ts';
import { checkMessages } from '../send/send-checks.ts';
import type { Holders } from './holders.ts';
import { dueMs, endBytes, eventBytes, graceEndMs, isExpired } from './lifecycle.ts';
import { textOf } from '../commits/projection.ts';
import { pendingTopicProblem } from './topic-check.ts';
import { forAll, transact } from '../commits/transact.ts';
import type { Transaction, TransactionDeps } from '../commits/transaction.ts';
import { WaitingRequests, type WaitingRequest } from '../waiting-requests.ts';

const responseFull = refused('OVERLOADED', 'too many large sessions are resuming at once; connect again');

type Open = SessionOpen & RowKey & { readonly holder: string };

/** An open that waits for the holder of the connection `epoch` to close it. */
interface Takeover extends WaitingRequest {
  /** The session's topic and name, as `textOf` returns them. */
  readonly key: string;
  readonly open: Open;
  readonly epoch: number;
  readonly sinceMs: number;
  readonly reply: Reply<Refusal | undefined>;
}

/** The result of one attempt to open a session. `taken` is a connection that the open has replaced. */
type Attempt =
  | { readonly kind: 'opened'; readonly taken: SessionRow | undefined }
  | { readonly kind: 'connected'; readonly row: SessionRow }
  | Refusal;

/** Opens sessions, and takes them over from the connections that have them. */
export class OpenProcessor {
  readonly #deps: TransactionDeps;
  readonly #holders: Holders;
  readonly #takeovers: WaitingRequests<Takeover>;

  constructor(deps: TransactionDeps, holders: Holders) {
    this.#deps = deps;
    this.#holders = holders;
    this.#takeovers = new WaitingRequests({
      clock: deps.context.clock,
      limit: deps.context.limits.quotas.sessions,
    });
  }

  open({ topic, holder, opens }: OpenSessionsRequest, reply: Reply<OpenSessionsResult>): void {
    if (holder === '') return reply(refused('INVALID_ARGUMENT', 'a session needs a holder'));
    const all = opens.map((open) => ({ ...open, topic, holder }));
    const excess = this.#excess(all);
    return forAll<Open, Refusal | undefined>(
      all,
      (open, opened) =>
        excess.has(open) ? opened(done(responseFull)) : this.#attempt(open, undefined, opened),
      (outcomes) => reply(this.#resultOf(all, outcomes)),
    );
  }

  /** Resumes the takeovers that wait for a session's connection to end. */
  released(key: RowKey): void {
    if (this.#takeovers.size > 0) this.#resume(this.#takeovers.of(textOf(key)));
  }

  tick(): void {
    this.#resume([...this.#takeovers.due()].filter((takeover) => !this.#isExtended(takeover)));
  }

  resign(): void {
    this.#takeovers.resign();
  }

  /** Returns the opens whose sessions do not fit in the response, except those that an earlier attempt has already opened. */
  #excess(opens: readonly Open[]): ReadonlySet<Open> {
    const excess = new Set<Open>();
    let room = this.#deps.context.limits.maxResumedBytes;
    for (const open of opens) {
      const row = this.#deps.projection.sessions.get(open);
      if (row === undefined || open.isClean || row.user !== open.user) continue;
      const bytes = row.fields.reduce((sum, { length }) => sum + length, 0);
      if (bytes <= room || (row.holder === open.holder && row.connection === open.connection)) room -= bytes;
      else excess.add(open);
    }
    return excess;
  }

  /** @param overdue the epoch of a connection that has had its time to close */
  #attempt(open: Open, overdue: number | undefined, reply: Reply<Refusal | undefined>): void {
    const bytes =
      endBytes(this.#deps.projection.sessions.get(open)) +
      willBytes(open.will) +
      eventBytes +
      6 * open.name.length;
    const run = (transaction: Transaction): Outcome<Attempt> => {
      const attempt = this.#run(transaction, open, overdue);
      if (attempt.kind === 'refused') transaction.rollBack();
      return done(attempt);
    };
    const isProvisional = ({ kind }: Attempt): boolean => kind === 'connected';
    transact(this.#deps, { topic: open.topic, bytes, run, isProvisional }, (outcome) => {
      if (outcome.kind !== 'done') return reply(outcome);
      const attempt = outcome.value;
      if (attempt.kind === 'connected') return this.#wait(open, attempt.row, reply);
      if (attempt.kind === 'refused') return reply(done(attempt));
      // Revoke the connection again, because the first revocation may have reached its holder before the response to its open.
      if (attempt.taken !== undefined) this.#holders.revoke(attempt.taken, 'takeover');
      return reply(done(undefined));
    });
  }

  #run(transaction: Transaction, open: Open, overdue: number | undefined): Attempt {
    const { topic, name, holder, connection } = open;
    const key = hash('md5', `${topic}\0\0${holder}\0${connection}\0${name}`, 'buffer');
    const old = transaction.session(name);
    // `#resultOf` responds to a retry, and refuses an open that a newer connection has overtaken.
    if (transaction.isKnown(key) || (old?.holder === holder && old.connection >= connection))
      return { kind: 'opened', taken: undefined };
    const problem = this.#problem(transaction, open, old) ?? this.#memoryRefusal(open, old);
    if (problem !== undefined) return problem;
    const taken = old?.holder === '' ? undefined : old;
    if (taken !== undefined && taken.epoch !== overdue) return { kind: 'connected', row: taken };
    transaction.remember(key);
    return this.#replace(transaction, open, old) ?? { kind: 'opened', taken };
  }

  /** Publishes the previous connection's will if necessary, and then gives the session to the new connection. */
  #replace(transaction: Transaction, open: Open, old: SessionRow | undefined): Refusal | undefined {
    const isResumed = old !== undefined && this.#mayResume(transaction, open, old);
    if (old !== undefined && !this.#cancelsWill(transaction, open, old)) {
      const failure = transaction.publishWill(old);
      if (failure?.kind === 'refused') return failure;
    }
    const { isClean: _isClean, address = '', ...opened } = open;
    if (old !== undefined) transaction.recordEvent(old, leaderCauses.takeover);
    transaction.recordEvent(open, { address, reason: '', detail: '' });
    const epoch = this.#deps.projection.nextEpoch();
    return transaction.write({ kind: 'openSession', ...opened, epoch, isResumed })
      ? undefined
      : transaction.refusal;
  }

  #cancelsWill(transaction: Transaction, open: Open, old: SessionRow): boolean {
    const { nowMs, electedMs } = transaction;
    if (old.user === open.user && graceEndMs(old, electedMs) > nowMs) return true;
    // Resuming a session cancels a will whose delay has not passed (MQTT-3.1.3-9).
    return (
      this.#mayResume(transaction, open, old) && old.will?.delayMs !== 0 && dueMs(old, electedMs) > nowMs
    );
  }

  #problem({ topic, nowMs }: Transaction, open: Open, old: SessionRow | undefined): Refusal | undefined {
    const will =
      open.will && checkMessages({ topic: open.topic, records: open.will.record, count: 1 }, topic);
    const problem = pendingTopicProblem(topic.config, this.#deps.sends.tail(topic)) ?? will;
    if (problem?.kind === 'refused') return problem;
    // The user '' means that authentication is disabled. Enabling or disabling it must not lock clients out.
    if (old === undefined || isExpired(old, nowMs) || [open.user, ''].includes(old.user) || open.user === '')
      return undefined;
    return refused(
      'FORBIDDEN',
      `session ${open.name} belongs to another user; use another name, or delete the session`,
    );
  }

  #memoryRefusal({ expiryMs }: Open, old: SessionRow | undefined): Refusal | undefined {
    const need = expiryMs === 0 ? transientSessionNeed : sessionNeed;
    return old === undefined ? this.#deps.context.quotas.memory.refusal(need) : undefined;
  }

  #mayResume({ topic, nowMs }: Transaction, open: Open, old: SessionRow): boolean {
    if (open.isClean || old.user !== open.user || old.expiryMs === 0 || isExpired(old, nowMs)) return false;
    const { state, queues } = this.#deps.context;
    return (state.sessions.positionOf(old) ?? Infinity) >= resumableFrom(topic, queues);
  }

  #wait(open: Open, row: SessionRow, reply: Reply<Refusal | undefined>): void {
    const { projection, context } = this.#deps;
    const current = projection.sessions.get(open);
    const waitMs = this.#holders.takeoverWaitMs(row);
    if (current?.epoch !== row.epoch || current.holder === '' || waitMs <= 0)
      return this.#attempt(open, row.epoch, reply);
    const sinceMs = context.clock();
    const untilMs = sinceMs + waitMs;
    if (this.#takeovers.add({ key: textOf(open), open, epoch: row.epoch, sinceMs, untilMs, reply }))
      this.#holders.revoke(row, 'takeover');
  }

  /** A takeover waits longer while the leader itself delays the close, because that close may discard the will. */
  #isExtended({ open, epoch, sinceMs }: Takeover): boolean {
    const { projection, context } = this.#deps;
    const row = projection.sessions.get(open);
    if (row?.epoch !== epoch || row.holder === '' || row.will === undefined) return false;
    return this.#holders.isRetrying(row) && context.clock() < sinceMs + sessionTimes.isolationMs;
  }

  #resume(takeovers: Iterable<Takeover>): void {
    for (const takeover of takeovers)
      if (this.#takeovers.remove(takeover)) this.#attempt(takeover.open, takeover.epoch, takeover.reply);
  }

  #resultOf(
    opens: readonly Open[],
    outcomes: readonly Outcome<Refusal | undefined>[],
  ): Outcome<OpenSessionsResult> {
    const failure = outcomes.find(({ kind }) => kind !== 'done');
    if (failure !== undefined && failure.kind !== 'done')
      return outcomes.every(({ kind }) => kind === 'refused')
        ? failure
        : unknown(`some sessions may have been opened; retry the request unchanged (${failure.message})`);
    return done(
      opens.map((open, at) => {
        const outcome = outcomes[at];
        return (outcome?.kind === 'done' ? outcome.value : undefined) ?? this.#opened(open);
      }),
    );
  }

  #opened({ topic, name, holder, connection }: Open): OpenedSession | Refusal {
    const { sessions } = this.#deps.context.state;
    const row = sessions.get(topic, name);
    return row?.holder === holder && row.connection === connection
      ? { kind: 'opened', session: sessions.view(row), isResumed: row.isResumed }
      : refused('CLOSED', `session ${name} was closed or taken over by a newer connection; connect again`);
  }
}
