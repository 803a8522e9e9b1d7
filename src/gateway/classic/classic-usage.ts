import { Usage } from '../../model/quotas.ts';

/** A number of classic connections, and the size of their subscriptions. Both are negative if connections have closed. */
export interface UsageChange {
  readonly brokerGroup: string;
  readonly user: string;
  readonly rows: number;
  readonly bytes: number;
}

/**
 * Counts the classic connections of a server by broker group and user. They fill a table at the leader, so the count includes the
 * connections of all of a broker's processes.
 */
export class ClassicUsage {
  /** Called with each change that this process makes. */
  onChange: ((change: UsageChange) => void) | undefined;
  readonly #groups = new Map<string, Usage>();

  of(brokerGroup: string): Usage {
    const usage = this.#groups.get(brokerGroup) ?? new Usage();
    this.#groups.set(brokerGroup, usage);
    return usage;
  }

  add(change: UsageChange): void {
    this.apply(change);
    this.onChange?.(change);
  }

  /** Counts a change without calling `onChange`. */
  apply({ brokerGroup, user, rows, bytes }: UsageChange): void {
    this.of(brokerGroup).add(user, rows, bytes);
  }

  /** Returns the changes that lead from an empty count to this one. */
  asChanges(): UsageChange[] {
    return [...this.#groups].flatMap(([brokerGroup, { total, users }]) => {
      const owned = Array.from(users, ([user, amount]) => ({ brokerGroup, user, ...amount }));
      const rows = owned.reduce((rest, change) => rest - change.rows, total.rows);
      const bytes = owned.reduce((rest, change) => rest - change.bytes, total.bytes);
      return rows === 0 && bytes === 0 ? owned : [...owned, { brokerGroup, user: '', rows, bytes }];
    });
  }
}
