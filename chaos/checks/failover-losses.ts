import type { HistoryEvent } from '../history/events.ts';
import type { Fork } from '../history/recovery-events.ts';

/** A send that the old site acknowledged, and that the failover lost. */
interface LostSend {
  readonly values: readonly string[];
  /** Time of the acknowledgement, in ns. */
  readonly time: number;
  readonly event: number;
}

export interface Failover extends Fork {
  readonly lostSends: readonly LostSend[];
  readonly event: number;
}

/** An operation that has ended. `places` has the positions of its two events in the history. */
interface Operation {
  readonly begin: HistoryEvent;
  readonly end: HistoryEvent;
  readonly places: readonly [number, number];
}

/**
 * A site failover loses the end of the old site's log. This function takes back the responses that depended on those entries, so
 * that the other checks tolerate this loss and no other. C43 checks the loss itself.
 *
 * - A send after the fork gets an unknown outcome, because a retry may have stored it at the new site.
 * - A delivery of a message after the fork is removed.
 * - An acknowledgement or a lease becomes uncertain, unless a send that began after it is in the new log.
 */
export function separateFailoverLosses(recorded: readonly HistoryEvent[]): {
  readonly events: readonly HistoryEvent[];
  readonly failovers: readonly Failover[];
} {
  const forks = recorded.flatMap(({ fork, i }) => (fork === undefined ? [] : [{ ...fork, event: i }]));
  if (forks.length === 0) return { events: recorded, failovers: [] };
  const events = [...recorded];
  const failovers = forks.map((fork) => ({ ...fork, lostSends: takeBack(events, fork) }));
  return { events, failovers };
}

/** Rewrites the operations in `events` that the fork affects. Returns the lost sends. */
function takeBack(events: HistoryEvent[], { at, lost }: Fork): readonly LostSend[] {
  const lostValues = new Set(lost.v);
  const lostMessages = new Set(lost.v.map((value, index) => `${value} ${lost.off[index]}`));
  const operations = [...successesIn(events)].filter(({ end }) => end.t < at);
  const replace = ({ places }: Operation, pair: readonly [HistoryEvent, HistoryEvent]): void => {
    [events[places[0]], events[places[1]]] = pair;
  };
  const lostSends: LostSend[] = [];
  let keptUntil = -Infinity;
  for (const operation of operations) {
    const { begin, end } = operation;
    if (begin.f !== 'send') continue;
    const values = begin.v ?? [];
    if (values.every((value) => lostValues.has(value))) {
      lostSends.push({ values, time: end.t, event: end.i });
      replace(operation, withUnknownOutcome(operation));
    } else keptUntil = Math.max(keptUntil, begin.t);
  }
  for (const operation of operations) {
    const { begin, end } = operation;
    if (end.t < keptUntil) continue;
    if (begin.f === 'ack') replace(operation, withUnknownOutcome(operation));
    if (begin.f === 'poll') replace(operation, [{ ...begin, hidden: undefined }, without(end, lostMessages)]);
  }
  return lostSends;
}

/** Yields the operations that took effect, at least in part. */
function* successesIn(events: readonly HistoryEvent[]): Generator<Operation> {
  const open = new Map<string, { readonly begin: HistoryEvent; readonly place: number }>();
  for (const [place, event] of events.entries()) {
    if (event.ph === 'inv') open.set(event.p, { begin: event, place });
    const started = open.get(event.p);
    if (started !== undefined && (event.ph === 'ok' || event.r?.v !== undefined))
      yield { begin: started.begin, end: event, places: [started.place, place] };
  }
}

/** The operation moves to a process of its own, because an unknown outcome retires its process. */
function withUnknownOutcome({ begin, end }: Operation): [HistoryEvent, HistoryEvent] {
  const p = `${begin.p} at line ${begin.i}`;
  return [
    { ...begin, p },
    { ...end, p, ph: 'info', r: { attempts: end.r?.attempts }, err: 'lost in a site failover' },
  ];
}

function without(poll: HistoryEvent, messages: ReadonlySet<string>): HistoryEvent {
  const { v = [], k = [], off = [] } = poll.r ?? {};
  const isKept = (_: unknown, index: number): boolean => !messages.has(`${v[index]} ${off[index]}`);
  return { ...poll, r: { ...poll.r, v: v.filter(isKept), k: k.filter(isKept), off: off.filter(isKept) } };
}
