import { FlotillaError } from '../../errors/flotilla-error.ts';

/**
 * Collects the broker groups that a command could not query because they have no leader. The command prints the results from the
 * other broker groups and then fails.
 */
export class MissingGroups {
  readonly names: string[] = [];

  readonly note = (brokerGroups: readonly string[]): void => void this.names.push(...brokerGroups);

  /** Prefixes a total with "≥" if a broker group could not be queried, because the total is then only a lower bound. */
  atLeast(sum: string): string {
    return this.names.length === 0 ? sum : `≥ ${sum}`;
  }

  /**
   * An object to merge into JSON and YAML output. Its `missing` field names the broker groups that could not be queried. The
   * object is empty if all broker groups responded.
   */
  get shown(): { readonly missing?: readonly string[] } {
    return this.names.length === 0 ? {} : { missing: this.names };
  }

  /**
   * Throws if a broker group could not be queried, so that scripts do not mistake partial results for complete results. The
   * caller must print its results first.
   * @throws FlotillaError NO_LEADER
   */
  throwIfAny(): void {
    if (this.names.length === 0) return;
    const groups = this.names.join(', ');
    throw new FlotillaError('NO_LEADER', `broker group ${groups} has no leader, so its data is not included`);
  }
}
