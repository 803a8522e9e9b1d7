import {
  modeOf,
  type BrokerGroupInfo,
  type BrokerGroupMode,
  type BrokerInfo,
  type ClusterView,
} from './cluster.ts';
import type { ClusterEvent } from './history.ts';

const eventsMax = 200;

export interface ViewSource {
  readonly view: () => ClusterView;
  /** Calls the listener with the new cluster view after every change. Returns a function that unsubscribes the listener. */
  readonly onViewChange: (listener: (view: ClusterView) => void) => () => void;
}

interface EventsOptions extends ViewSource {
  /** Returns the wall-clock time in milliseconds. */
  readonly now: () => number;
}

type Change = Pick<ClusterEvent, 'kind' | 'text'>;

/** A broker group as of the previous view, and the last term in which it had a leader. */
interface Known {
  readonly group: BrokerGroupInfo;
  readonly ledTerm: number;
}

/**
 * Records elections, drains, broker failures and membership changes by comparing successive cluster views. It starts to follow a
 * broker group once it has seen a leader there. Otherwise, a process that has just started would report an old election as new.
 */
export class ClusterEvents implements Disposable {
  readonly #stop: () => void;
  #known = new Map<string, Known>();
  #events: readonly ClusterEvent[] = [];

  constructor({ view, onViewChange, now }: EventsOptions) {
    this.#compare(view(), now());
    this.#stop = onViewChange((next) => this.#compare(next, now()));
  }

  /** The last 200 events, oldest first. */
  get all(): readonly ClusterEvent[] {
    return this.#events;
  }

  [Symbol.dispose](): void {
    this.#stop();
  }

  #compare({ groups }: ClusterView, atMs: number): void {
    const known = new Map<string, Known>();
    for (const group of groups) {
      const before = this.#known.get(group.name);
      const ledTerm = group.leader === undefined ? before?.ledTerm : group.term;
      if (ledTerm !== undefined) known.set(group.name, { group, ledTerm });
      const found = before === undefined ? [] : changesOf(before, group);
      if (found.length === 0) continue;
      const events = found.map((change) => ({ ...change, atMs, brokerGroup: group.name }));
      this.#events = [...this.#events, ...events].slice(-eventsMax);
    }
    this.#known = known;
  }
}

const modeChanges: Readonly<Record<BrokerGroupMode, string>> = {
  open: 'was undrained',
  draining: 'was drained',
  'read-only': 'was made read-only',
  leaving: 'is being decommissioned',
  retired: 'was decommissioned',
};

function changesOf({ group: before, ledTerm }: Known, after: BrokerGroupInfo): readonly Change[] {
  const { name, leader, term } = after;
  const found = after.brokers.flatMap((broker) => brokerChanges(before, broker));
  for (const gone of before.brokers)
    if (!after.brokers.some((broker) => broker.name === gone.name))
      found.push({ kind: 'failure', text: `${gone.name} became unreachable or was removed` });
  if (modeOf(after) !== modeOf(before))
    found.push({ kind: 'drain', text: `broker group ${name} ${modeChanges[modeOf(after)]}` });
  if (leader !== undefined && term > ledTerm)
    found.push({ kind: 'election', text: `${leader} became leader in term ${term}` });
  else if (leader === undefined && before.leader !== undefined)
    found.push({ kind: 'failure', text: `${before.leader} is no longer known as leader of term ${ledTerm}` });
  return found;
}

function brokerChanges({ brokers }: BrokerGroupInfo, { name, live, drained = false }: BrokerInfo): Change[] {
  const before = brokers.find((broker) => broker.name === name);
  if (before === undefined) return [{ kind: 'change', text: `${name} joined` }];
  const found: Change[] = [];
  if (live !== before.live)
    found.push(
      live
        ? { kind: 'change', text: `${name} is up` }
        : { kind: 'failure', text: `${name} stopped responding` },
    );
  if (drained !== (before.drained ?? false))
    found.push({ kind: 'drain', text: `${name} was ${drained ? 'drained' : 'undrained'}` });
  return found;
}
