import { hash } from 'node:crypto';
import { Writer } from '../../../bytes/bytes.ts';
import type { GroupTopic } from '../../../model/groups.ts';
import { done, mapDone, refused, type Outcome } from '../../../errors/outcome.ts';
import {
  claimLimits,
  endedPrefix,
  type Claim,
  type ClaimChange,
  type ClaimResult,
  type StoredSubscription,
} from '../../../model/sessions/claims.ts';
import type { Reply } from '../../api.ts';
import type { RowKey, SessionRow } from '../../codecs/session-rows.ts';
import { subscriptionNeed } from '../memory-admission.ts';
import { ClaimRows, holdNames, subscriptionOf } from './claim-rows.ts';
import type { Holders } from './holders.ts';
import { disconnect } from './lifecycle.ts';
import { pendingTopicProblem } from './topic-check.ts';
import { commandBytes, transact } from '../commits/transact.ts';
import type { Transaction, TransactionDeps } from '../commits/transaction.ts';

/** How many subscriptions one sweep handles. */
const sweepMax = 256;
/** An upper bound on the log bytes that listing or removing one member needs. */
const memberBytes = 128;

const tooManyMembers = refused(
  'LIMIT_EXCEEDED',
  `a shared subscription has at most ${claimLimits.members} consumers`,
);
const foreignSubscription = refused(
  'FORBIDDEN',
  'the subscription belongs to another user; connect as that user, or have an administrator delete that user to resume it with its backlog; another client id or subscription name starts an empty subscription',
);

interface Attempt {
  readonly change: ClaimChange;
  readonly transaction: Transaction;
  readonly rows: ClaimRows;
  /** Collects the holds that were taken from silent holders. */
  readonly evicted: SessionRow[];
}
type Verdict = Outcome<Pick<ClaimResult, 'state'> & Partial<ClaimResult>>;

/** Grants and ends the claims to JMS client ids, temporary destinations and subscriptions. Every change is idempotent. */
export class ClaimProcessor {
  readonly #deps: TransactionDeps;
  readonly #holders: Holders;

  constructor(deps: TransactionDeps, holders: Holders) {
    this.#deps = deps;
    this.#holders = holders;
  }

  find({ topic, name }: RowKey, reply: Reply<Claim | null>): void {
    const { reads, state } = this.#deps.context;
    reads.readTopic(topic, reply, () => {
      const row = state.sessions.get(topic, name);
      return done(row === undefined ? null : { subscription: subscriptionOf(row) });
    });
  }

  change(change: ClaimChange, reply: Reply<ClaimResult>): void {
    const { projection } = this.#deps;
    const { topic, name, subscription } = change;
    const evicted: SessionRow[] = [];
    const run = (transaction: Transaction): Outcome<ClaimResult> => {
      const rows = new ClaimRows(transaction, projection, name);
      return mapDone(this.#decide({ change, transaction, rows, evicted }), (verdict) => ({
        subscription: rows.subscription,
        epoch: rows.holdOf(change)?.epoch ?? 0,
        holderRequests: 0,
        ended: rows.ended,
        ...verdict,
      }));
    };
    const row = projection.sessions.get(change);
    const members = row === undefined ? 0 : holdNames(row).length;
    const textBytes = 4 * Buffer.byteLength(name) + Buffer.byteLength(subscription?.selector ?? '');
    this.#holders.seen(change);
    transact(
      this.#deps,
      { topic, bytes: 2 * commandBytes + members * memberBytes + textBytes, run },
      (outcome) => {
        if (outcome.kind === 'done') for (const hold of evicted) this.#holders.revoke(hold, 'takeover');
        reply(outcome);
      },
    );
  }

  /** Ends the non-durable subscriptions whose consumers' holders have died. Replies with the consumer groups that await deletion. */
  sweep(topic: string, reply: Reply<readonly string[]>): void {
    const { context, projection } = this.#deps;
    const table = context.state.sessions.of(topic);
    const names: string[] = [];
    for (const row of table.values()) {
      const isAbandoned =
        row.holder === '' &&
        !holdNames(row).some((name) => table.has(name)) &&
        subscriptionOf(row)?.isDurable === false;
      if ((isAbandoned || row.name.startsWith(endedPrefix)) && names.push(row.name) === sweepMax) break;
    }
    const run = (transaction: Transaction): Outcome<string[]> =>
      done(
        names.flatMap((name) => {
          if (name.startsWith(endedPrefix)) return name.slice(endedPrefix.length);
          const rows = new ClaimRows(transaction, projection, name);
          rows.deleteIfAbandoned();
          return rows.ended;
        }),
      );
    if (names.length === 0) reply(done([]));
    else transact(this.#deps, { topic, bytes: names.length * 4 * commandBytes, run }, reply);
  }

  /**
   * Ends the subscription that owns the consumer group, unless it has a consumer. A later sweep deletes the consumer group. Replies
   * with true if this broker group stores no such subscription afterwards.
   */
  expire(offsets: GroupTopic, reply: Reply<boolean>): void {
    const { context, projection } = this.#deps;
    const row = this.#subscriptionRow(offsets);
    if (row === undefined)
      return context.reads.read(reply, () => done(this.#subscriptionRow(offsets) === undefined));
    const run = (transaction: Transaction): Outcome<boolean> => {
      const rows = new ClaimRows(transaction, projection, row.name);
      if (rows.subscription?.group !== offsets.group) return done(true);
      if (rows.holds().length > 0) return done(false);
      rows.delete();
      return done(true);
    };
    return transact(this.#deps, { topic: row.topic, bytes: 4 * commandBytes, run }, reply);
  }

  /** Compares bytes instead of decoding rows, because the table also holds MQTT sessions, whose fields have another encoding. */
  #subscriptionRow({ topic, group }: GroupTopic): SessionRow | undefined {
    const { sessions } = this.#deps.context.state;
    const prefix = new Writer().string(topic).string(group).finish();
    for (const name of sessions.topics())
      for (const row of sessions.of(name).values()) if (row.fields[1]?.indexOf(prefix) === 0) return row;
    return undefined;
  }

  #decide(attempt: Attempt): Verdict {
    const { change, transaction, rows } = attempt;
    const { action, topic, holder, number } = change;
    const own = rows.holdOf(change);
    if (action === 'release' && own !== undefined) disconnect(transaction, own.name);
    rows.deleteIfAbandoned();
    const key = hash('md5', `${topic}\0claim\0${holder}\0${number}`, 'buffer');
    if (action === 'release' || own !== undefined || transaction.isKnown(key)) return done({ state: 'done' });
    if ((rows.subscription?.group ?? '') !== change.expectedGroup) return done({ state: 'changed' });
    const verdict =
      this.#checkOwner(attempt) ?? (action === 'hold' ? this.#hold(attempt) : this.#delete(attempt));
    if (verdict !== undefined) return verdict;
    transaction.remember(key);
    return done({ state: 'done' });
  }

  /** Refuses another user's subscription, unless that user has been deleted (S42). */
  #checkOwner({ change: { user }, rows: { owner } }: Attempt): Verdict | undefined {
    if (user === '' || owner === '' || owner === user) return undefined;
    return this.#deps.context.state.access.records.get(owner)?.deleted === true
      ? undefined
      : foreignSubscription;
  }

  /** Returns undefined if the claim was granted. */
  #hold(attempt: Attempt): Verdict | undefined {
    const { change, transaction, rows } = attempt;
    const stored = rows.subscription;
    const isKept = stored !== null && isSame(stored, change.subscription);
    const blocked =
      pendingTopicProblem(transaction.topic.config, this.#deps.sends.tail(transaction.topic)) ??
      this.#memoryRefusal(attempt) ??
      (isKept && stored.isShared ? undefined : this.#evict(attempt));
    if (blocked !== undefined) return blocked;
    if (!isKept) rows.delete();
    if (rows.holds().length >= claimLimits.members) return tooManyMembers;
    return rows.hold(change, isKept ? stored : change.subscription) ? undefined : transaction.refusal;
  }

  /** Client ids and the members of a subscription are never refused, because an existing subscription needs them to resume. */
  #memoryRefusal({ change, rows }: Attempt): Verdict | undefined {
    const isNew = rows.subscription === null && change.subscription !== null;
    return isNew ? this.#deps.context.quotas.memory.refusal(subscriptionNeed) : undefined;
  }

  #delete(attempt: Attempt): Verdict | undefined {
    const locked = this.#evict(attempt);
    if (locked === undefined) attempt.rows.delete();
    return locked;
  }

  /** Ends all holds and returns undefined, unless one of their holders may be alive. */
  #evict({ transaction, rows, evicted }: Attempt): Verdict | undefined {
    const holds = rows.holds();
    const holders = holds.map((hold) => this.#holders.activity(hold));
    if (holders.some(({ silentMs }) => silentMs < claimLimits.silenceMs))
      return done({
        state: 'locked',
        holderRequests: holders.reduce((sum, { requests }) => sum + requests, 0),
      });
    for (const { name } of holds) disconnect(transaction, name);
    evicted.push(...holds);
    return undefined;
  }
}

function isSame(stored: StoredSubscription, wanted: StoredSubscription | null): boolean {
  return (
    stored.topic === wanted?.topic &&
    stored.selector === wanted.selector &&
    stored.noLocal === wanted.noLocal &&
    stored.isShared === wanted.isShared
  );
}
