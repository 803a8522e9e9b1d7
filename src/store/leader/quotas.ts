import { refused, type Refusal } from '../../errors/outcome.ts';
import {
  defaultQuotas,
  perTable,
  quotaNouns,
  userShare,
  type QuotaLimits,
  type QuotaTable,
} from '../../config/quotas.ts';
import { Usage, type Amount } from '../../model/quotas.ts';
import { sessionLimits } from '../../model/sessions/session.ts';
import type { ReplicatedState } from '../state.ts';

/** The size limits at the default number of rows. They grow with a higher limit on the rows. */
const tableBytes: Partial<Record<QuotaTable, number>> = {
  sessions: sessionLimits.sessionTableBytes,
  claims: sessionLimits.sessionTableBytes,
  retained: sessionLimits.retainedTableBytes,
};

/** Limits the tables that clients can grow, for the broker group and for each user (S53). */
export class Quotas {
  /** What the log entries in flight add to each table. */
  readonly inFlight = perTable(() => new Usage());
  /** The keys of the topics, consumer groups and locks that those entries create. */
  readonly creating = new Set<string>();
  /** The number of refusals in this term. */
  readonly refusals = perTable(() => 0);
  readonly #state: ReplicatedState;
  readonly #limits: QuotaLimits;
  readonly #usage: Record<QuotaTable, Usage>;

  constructor(state: ReplicatedState, limits: QuotaLimits) {
    const { owners, sessions, retained, locks } = state;
    this.#state = state;
    this.#limits = limits;
    this.#usage = { ...owners.usage, ...sessions.usage, retained: retained.usage, locks: locks.usage };
  }

  /** Returns a refusal if the table or the user's part of it has no room. What does not grow always fits. */
  refusal(table: QuotaTable, user: string, growth: Amount): Refusal | undefined {
    for (const owner of user === '' ? [''] : [user, '']) {
      const [used, limit] = [this.#used(table, owner), this.#limit(table, owner)];
      const unit = (['rows', 'bytes'] as const).find(
        (one) => growth[one] > 0 && used[one] + growth[one] > limit[one],
      );
      if (unit === undefined) continue;
      this.refusals[table] += 1;
      const [who, key] = owner === '' ? ['the broker group', table] : [`user ${user}`, `${table}PerUser`];
      const amount = unit === 'rows' ? limit.rows : `${limit.bytes} bytes of`;
      return refused(
        'LIMIT_EXCEEDED',
        `${who} has reached its maximum of ${amount} ${quotaNouns[table]}; delete unused ones, or raise limits.${key}`,
      );
    }
    return undefined;
  }

  /** Returns the used fraction of the table's quota under the name '', followed by that of the user with the highest one. */
  ratios(table: QuotaTable): (readonly [user: string, ratio: number])[] {
    const ratioOf = (user: string): readonly [string, number] => {
      const [used, limit] = [this.#used(table, user), this.#limit(table, user)];
      return [user, Math.max(used.rows / limit.rows, used.bytes / limit.bytes)];
    };
    const users = [...this.#usage[table].users.keys()].map(ratioOf).sort(([, a], [, b]) => b - a);
    return [ratioOf(''), ...users.slice(0, 1)];
  }

  /** @param user '' for the whole table */
  #used(table: QuotaTable, user: string): Amount {
    const stored = user === '' ? this.#total(table) : this.#usage[table].of(user);
    const added = user === '' ? this.inFlight[table].total : this.inFlight[table].of(user);
    return { rows: stored.rows + added.rows, bytes: stored.bytes + added.bytes };
  }

  /** The table of owners lacks the topics and consumer groups that no user has created. */
  #total(table: QuotaTable): Amount {
    const { live, groupRows } = this.#state.topics;
    if (table === 'topics') return { rows: live.size, bytes: 0 };
    return table === 'consumerGroups' ? { rows: groupRows, bytes: 0 } : this.#usage[table].total;
  }

  #limit(table: QuotaTable, user: string): Amount {
    const total = this.#limits[table];
    const rows = user === '' ? total : (this.#limits[`${table}PerUser`] ?? Math.ceil(total * userShare));
    const scale = Math.max(user === '' ? 1 : userShare, rows / defaultQuotas[table]);
    return { rows, bytes: Math.floor((tableBytes[table] ?? Infinity) * scale) };
  }
}
