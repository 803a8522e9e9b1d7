import type { BrokerGroupInfo, ClusterView } from '../../model/cluster.ts';
import type { ClusterEvent } from '../model.ts';

const eventsMax = 100;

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

/** Records elections, broker failures and new members since this process started, by comparing successive cluster views. */
export class ClusterEvents implements Disposable {
  readonly #stop: () => void;
  #events: readonly ClusterEvent[] = [];

  constructor({ view, onViewChange, now }: EventsOptions) {
    let before = new Map(view().groups.map((group) => [group.name, group]));
    this.#stop = onViewChange(({ groups }) => {
      const atMs = now();
      const found = groups.flatMap((group) =>
        changesOf(before.get(group.name), group).map((event) => ({ ...event, atMs, group: group.name })),
      );
      before = new Map(groups.map((group) => [group.name, group]));
      if (found.length > 0) this.#events = [...found.toReversed(), ...this.#events].slice(0, eventsMax);
    });
  }

  /** The recorded events, newest first. */
  get newest(): readonly ClusterEvent[] {
    return this.#events;
  }

  [Symbol.dispose](): void {
    this.#stop();
  }
}

function changesOf(before: BrokerGroupInfo | undefined, after: BrokerGroupInfo): readonly Change[] {
  const found = before === undefined ? [] : brokerChanges(before, after);
  const { leader, term } = after;
  if (leader !== undefined && (leader !== before?.leader || term !== before.term))
    found.push({ kind: 'leader', text: `${leader} became leader in term ${term}` });
  else if (leader === undefined && before?.leader !== undefined)
    found.push({ kind: 'trouble', text: `${before.leader} is no longer the leader; no new leader yet` });
  return found;
}

function brokerChanges(before: BrokerGroupInfo, after: BrokerGroupInfo): Change[] {
  const known = new Map(before.brokers.map((broker) => [broker.name, broker]));
  const left = new Set(known.keys());
  const found: Change[] = [];
  for (const { name, live } of after.brokers) {
    left.delete(name);
    const wasLive = known.get(name)?.live;
    if (wasLive === undefined) found.push({ kind: 'change', text: `${name} joined` });
    else if (live && !wasLive) found.push({ kind: 'change', text: `${name} is up` });
    else if (!live && wasLive) found.push({ kind: 'trouble', text: `${name} stopped responding` });
  }
  for (const name of left) found.push({ kind: 'trouble', text: `${name} became unreachable or was removed` });
  return found;
}
