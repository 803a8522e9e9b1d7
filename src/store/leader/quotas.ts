import type { Refusal } from '../../errors/outcome.ts';
import {
  perTable,
  quotaNames,
  type QuotaLimits,
  type QuotaName,
  type QuotaTable,
} from '../../config/quotas.ts';
import { count } from '../../model/util/figures.ts';
import { quotaAdvice, quotaProblem, Usage, type Amount } from '../../model/quotas.ts';
import { sessionLimits } from '../../model/sessions/session.ts';
import { Quota, subjectOf, type Meter, type QuotaUse } from '../quota.ts';
import type { ReplicatedState } from '../state.ts';
import type { StoreLimits } from '../limits.ts';
import type { LeaderHost } from './host.ts';
import { MemoryAdmission } from './memory-admission.ts';
import { BlockedQueues } from './leases/blocked-queues.ts';
import { LeaseLimitReport } from './leases/lease-limit-report.ts';

/** The size limits at the default number of rows. They grow with a higher limit on the rows. */
const tableBytes: Partial<Record<QuotaTable, number>> = {
  sessions: sessionLimits.sessionTableBytes,
  claims: sessionLimits.sessionTableBytes,
  retained: sessionLimits.retainedTableBytes,
};

/** The used fraction above which the health check reports a quota. The alert has the same threshold. */
const warningRatio = 0.8;

/** The quotas of a leader (S53). It meters the tables that users own, and processors add their tables with `track`. */
export class Quotas {
  /** What the log entries in flight add to each table. */
  readonly inFlight = perTable(() => new Usage());
  /** The keys of the topics, consumer groups and locks that those entries create. */
  readonly creating = new Set<string>();
  readonly saved: Readonly<Record<keyof Amount, Quota>>;
  readonly users: Quota;
  readonly devices: Quota;
  readonly leases: LeaseLimitReport;
  readonly blocked: BlockedQueues;
  readonly memory: MemoryAdmission;
  readonly #limits: QuotaLimits;
  readonly #all: Quota[] = [];
  readonly #owned: Record<QuotaTable, { readonly rows: Quota; readonly bytes: Quota | undefined }>;

  constructor(
    state: ReplicatedState,
    limits: StoreLimits,
    clock: () => number,
    host: Pick<LeaderHost, 'memory'>,
  ) {
    const { sessions, claims } = this.inFlight;
    this.memory = new MemoryAdmission(host, () => sessions.total.rows + claims.total.rows);
    this.#limits = limits.quotas;
    this.leases = new LeaseLimitReport(state, limits.maxLeasesPerQueue, clock);
    this.blocked = new BlockedQueues(state, clock);
    this.users = this.track(
      'users',
      unownedMeter(() => state.access.users.size),
    );
    this.devices = this.track(
      'devices',
      unownedMeter(() => state.devices.count),
    );
    const { byTopic } = state.sessions.saved;
    this.saved = {
      rows: this.track('savedMessages', byTopic.rows),
      bytes: this.track('savedMessages', byTopic.bytes, sessionLimits.savedTableBytes),
    };
    this.#owned = perTable((table) => {
      const meter = (unit: keyof Amount): Meter => ownedMeter(state, table, this.inFlight[table], unit);
      const bytes = tableBytes[table];
      return {
        rows: this.track(table, meter('rows')),
        bytes: bytes === undefined ? undefined : this.track(table, meter('bytes'), bytes),
      };
    });
  }

  /** Creates the quota of a table, and includes it in the metrics and the health report. */
  track(name: QuotaName, meter: Meter, bytes?: number): Quota {
    const quota = new Quota(name, this.#limits, meter, bytes);
    this.#all.push(quota);
    return quota;
  }

  /** Returns a refusal if the table or the user's part of it has no room. */
  refusal(table: QuotaTable, user: string, growth: Amount): Refusal | undefined {
    const { rows, bytes } = this.#owned[table];
    return rows.refusal(user, growth.rows) ?? bytes?.refusal(user, growth.bytes);
  }

  /** Returns the number of refusals in this term. */
  refusals(name: QuotaName): number {
    return this.#named(name).reduce((sum, { refusals }) => sum + refusals, 0);
  }

  /** Returns the used fraction of a quota under the name '', followed by that of the holder with the highest one. */
  ratios(name: QuotaName): (readonly [holder: string, ratio: number])[] {
    return this.#uses(name).map(({ holder, ratio }) => [holder, ratio]);
  }

  #uses(name: QuotaName): QuotaUse[] {
    const uses = this.#named(name)
      .flatMap((quota) => quota.uses())
      .sort((a, b) => b.ratio - a.ratio);
    return [uses.find(({ holder }) => holder === ''), uses.find(({ holder }) => holder !== '')].filter(
      (use) => use !== undefined,
    );
  }

  /** Describes each table and each share that is full, or that is nearly full and has caused refusals in this term. */
  problems(): string[] {
    const tables = this.#highUses().flatMap(({ isReached, text }) => (isReached ? text : []));
    return [...tables, ...this.leases.problems(), ...this.blocked.problems()]
      .map((text) => `${quotaProblem}: ${text}`)
      .concat(this.memory.problems());
  }

  /** Describes the other nearly full tables and shares, and the blocked queues. No client has failed, so they must not fail a health check. */
  notices(): string[] {
    const tables = this.#highUses().flatMap(({ isReached, text }) =>
      isReached ? [] : `a quota is nearly used up: ${text}; ${quotaAdvice}`,
    );
    return [...tables, ...this.blocked.notices()];
  }

  #highUses(): { readonly isReached: boolean; readonly text: string }[] {
    return quotaNames.flatMap((name) =>
      this.#uses(name).flatMap(({ holder, used, max, noun, ratio }) => {
        const limit = holder === '' ? 'total' : 'share';
        const isReached = ratio >= 1 || this.#named(name).some((quota) => quota.hasRefusedAt(limit));
        // A consumer group's long polls are refused at exactly this ratio.
        if (isReached ? ratio < warningRatio : ratio <= warningRatio) return [];
        const { who, key } = subjectOf(name, holder);
        const amount = `${count(used)} of ${count(max)} ${noun}`;
        return { isReached, text: `${who} uses ${Math.floor(100 * ratio)} % of ${key} (${amount})` };
      }),
    );
  }

  #named(name: QuotaName): Quota[] {
    return this.#all.filter((quota) => quota.name === name);
  }
}

function unownedMeter(total: () => number): Meter {
  return { total, of: () => 0, holders: () => [] };
}

function ownedMeter(state: ReplicatedState, table: QuotaTable, added: Usage, unit: keyof Amount): Meter {
  const { owners, sessions, retained, locks } = state;
  const stored = { ...owners.usage, ...sessions.usage, retained: retained.usage, locks: locks.usage }[table];
  // The table of owners lacks what no user has created.
  const storedTotal = (): number => {
    if (table === 'topics') return state.topics.live.size;
    if (table === 'groupSettings') return state.groups.configured.size;
    return table === 'consumerGroups' ? state.topics.groupRows : stored.total[unit];
  };
  return {
    total: () => storedTotal() + added.total[unit],
    of: (user) => stored.of(user)[unit] + added.of(user)[unit],
    holders: () => stored.users.keys(),
  };
}
