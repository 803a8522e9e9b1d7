/** On whose behalf a filter runs. */
export interface FilterOwner {
  /** Missing or '' if authentication is disabled, or if the broker itself evaluates the filter. */
  readonly user?: string | undefined;
  readonly topic: string;
  /** '' for a reader, a search or a non-durable subscriber. */
  readonly group: string;
}

/** Counts the filter evaluations that burden this broker. */
export class FilterLoad {
  onExpensive: (owner: FilterOwner) => void = () => undefined;
  /** The evaluations that had to wait for a later turn of the event loop. */
  deferred = 0;
  expensive = 0;

  recordExpensive(owner: FilterOwner): void {
    this.expensive += 1;
    this.onExpensive(owner);
  }
}
