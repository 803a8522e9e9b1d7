import { getOrInsert } from '../history/get-or-insert.ts';
import type { HistoryEvent } from '../history/events.ts';
import { fallbackWindows, outagesOf, overlaps } from './outages.ts';

/** Other broker groups accept the messages of a shared topic once its owner has had no leader for this long. */
const fallbackAfterNs = 10e9;

/** The position of a stored value. -1 means unknown. */
interface Copy {
  readonly queue: number;
  readonly offset: number;
}

interface Send {
  readonly begin: HistoryEvent;
  readonly end: HistoryEvent | undefined;
}

/** A history in which late duplicates are separate sends, and the number of duplicated values. */
interface SeparatedHistory {
  readonly events: readonly HistoryEvent[];
  readonly lateDuplicates: number;
}

/**
 * A send may be stored in two broker groups if it is retried while other groups replace one without a leader, or while a slow or
 * full group that redirected sends changes its leader. No dedup window covers these retries. This function renames the second
 * copy and gives it its own send with an unknown outcome, so that all checks apply to both copies. Any other duplicate is left
 * unchanged and is reported as a violation.
 */
export function separateLateDuplicates(events: readonly HistoryEvent[]): SeparatedHistory {
  const dedupLosses = events.filter(({ f }) => f === 'forgot').map(({ t }) => ({ from: t, to: t }));
  const windows = [...fallbackWindows(outagesOf(events), fallbackAfterNs), ...dedupLosses];
  if (windows.length === 0) return { events, lateDuplicates: 0 };
  const sends = sendsOf(events);
  const late = new Map<string, Copy>();
  for (const [value, copies] of copiesInSeveralGroups(events, sends)) {
    const send = sends.get(value);
    if (send === undefined) continue;
    const inFlight = { from: send.begin.t, to: send.end?.t ?? Infinity };
    if (windows.some((window) => overlaps(inFlight, window)))
      late.set(value, secondOf(copies, reportedCopyOf(send, value)));
  }
  return { events: renamed(events, late), lateDuplicates: late.size };
}

function sendsOf(events: readonly HistoryEvent[]): ReadonlyMap<string, Send> {
  const open = new Map<string, HistoryEvent>();
  const sends = new Map<string, Send>();
  for (const event of events) {
    if (event.f !== 'send') continue;
    const begin = event.ph === 'inv' ? event : open.get(event.p);
    if (begin === undefined) continue;
    if (event === begin) open.set(event.p, event);
    const end = event === begin ? undefined : event;
    for (const value of begin.v ?? []) sends.set(value, { begin, end });
  }
  return sends;
}

/** Returns the values seen in more than one broker group. Retention may have deleted a copy before the replicas were read. */
function copiesInSeveralGroups(
  events: readonly HistoryEvent[],
  sends: ReadonlyMap<string, Send>,
): ReadonlyMap<string, readonly Copy[]> {
  const groupOf = new Map(
    events.flatMap(({ f, k = 0, bg }) => (f === 'drain' && bg !== undefined ? [[k, bg] as const] : [])),
  );
  const first = new Map<string, Copy>();
  const several = new Map<string, Copy[]>();
  for (const [value, copy] of observedCopies(events, sends)) {
    if (copy.queue < 0) continue;
    const known = getOrInsert(first, value, () => copy);
    const isElsewhere = (other: Copy): boolean => groupOf.get(other.queue) !== groupOf.get(copy.queue);
    if (!isElsewhere(known)) continue;
    const copies = getOrInsert(several, value, () => [known]);
    if (copies.every(isElsewhere)) copies.push(copy);
  }
  return several;
}

/** Yields every position that a producer, a consumer or a replica reported. */
function* observedCopies(
  events: readonly HistoryEvent[],
  sends: ReadonlyMap<string, Send>,
): Generator<readonly [value: string, Copy]> {
  for (const [value, send] of sends) yield [value, reportedCopyOf(send, value)];
  for (const event of events) {
    if (event.f !== 'drain' && event.f !== 'poll') continue;
    const { v = [], off = [] } = event.r ?? {};
    for (const [at, value] of v.entries())
      yield [value, { queue: queueAt(event, at), offset: off[at] ?? -1 }];
  }
}

/** Returns the queue of the value at index `at` of a drain or poll event. */
function queueAt({ f, k = -1, r }: HistoryEvent, at: number): number {
  return f === 'drain' ? k : (r?.k?.[at] ?? -1);
}

/** Returns the position in the send's response, with -1 for unknown parts. */
function reportedCopyOf({ begin, end }: Send, value: string): Copy {
  const at = begin.v?.indexOf(value) ?? 0;
  return { queue: end?.r?.k?.[at] ?? -1, offset: end?.r?.off?.[at] ?? -1 };
}

/** Returns the copy that the send's response does not refer to. */
function secondOf(copies: readonly Copy[], reported: Copy): Copy {
  const isReported = ({ queue, offset }: Copy): boolean =>
    (reported.queue < 0 || reported.queue === queue) && (reported.offset < 0 || reported.offset === offset);
  const original = copies.find(isReported) ?? copies[0];
  const second = copies.find((copy) => copy !== original);
  if (second === undefined) throw new RangeError('a duplicated value must have at least two copies');
  return second;
}

const again = (value: string): string => `${value} again`;

function renamed(events: readonly HistoryEvent[], late: ReadonlyMap<string, Copy>): readonly HistoryEvent[] {
  /** The duplicates in each consumer's last receive. Its next acknowledgements and give-backs refer to these. */
  const received = new Map<string, ReadonlySet<string>>();
  const result: HistoryEvent[] = [];
  for (const event of events) {
    const { f, ph, p, v = [] } = event;
    if (f === 'drain' || f === 'poll') {
      const isLate = (value: string, at: number): boolean => late.get(value)?.queue === queueAt(event, at);
      received.set(p, new Set(event.r?.v?.filter(isLate)));
      result.push(withNames(event, isLate));
    } else if (f === 'ack' || f === 'return') {
      const mine = received.get(p);
      result.push(withNames(event, (value) => mine?.has(value) === true));
    } else {
      result.push(event);
      const values = f === 'send' && ph === 'inv' ? v.filter((value) => late.has(value)) : [];
      // This send never ends, so its outcome is unknown. A duplicate half message was committed with the original.
      const duplicate = { ...event, half: undefined, p: `late duplicate ${event.i}`, v: values.map(again) };
      if (values.length > 0) result.push(duplicate);
    }
  }
  return result;
}

/** Returns a copy of the event in which the late duplicates are renamed. */
function withNames(event: HistoryEvent, isLate: (value: string, at: number) => boolean): HistoryEvent {
  const named = (values: readonly string[]): string[] =>
    values.map((value, at) => (isLate(value, at) ? again(value) : value));
  const { v, r } = event;
  return {
    ...event,
    ...(v === undefined ? {} : { v: named(v) }),
    ...(r?.v === undefined ? {} : { r: { ...r, v: named(r.v) } }),
  };
}
