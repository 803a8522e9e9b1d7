import { getOrInsert } from '../history/get-or-insert.ts';
import type { HistoryEvent } from '../history/events.ts';
import { fallbackWindows, outagesOf, overlaps } from './outages.ts';

/**
 * Other broker groups take the messages of a topic that they share with one that has had no leader for so long: docs/topics.md,
 * "Several broker groups".
 */
const awayNs = 10e9;

/** Where a value is stored; -1: not told. */
interface Copy {
  readonly queue: number;
  readonly offset: number;
}

interface Send {
  readonly begin: HistoryEvent;
  readonly end: HistoryEvent | undefined;
}

/** A history in which late repeats are sends of their own, and how many values those stored. */
interface ToldApart {
  readonly events: readonly HistoryEvent[];
  readonly lateRepeats: number;
}

/**
 * A send may be stored in two broker groups if it is retried while they stand in for one without a leader, or while a slow or full
 * one that passed sends on changes its leader. No dedup window sees these retries. The second copy gets a name and a send of unknown outcome of its own, so that all checks hold for
 * both. Any other second copy stays what it is: a violation.
 */
export function tellLateRepeatsApart(events: readonly HistoryEvent[]): ToldApart {
  const forgettings = events.filter(({ f }) => f === 'forgot').map(({ t }) => ({ from: t, to: t }));
  const windows = [...fallbackWindows(outagesOf(events), awayNs), ...forgettings];
  if (windows.length === 0) return { events, lateRepeats: 0 };
  const sends = sendsOf(events);
  const late = new Map<string, Copy>();
  for (const [value, copies] of copiesInSeveralGroups(events, sends)) {
    const send = sends.get(value);
    if (send === undefined) continue;
    const inFlight = { from: send.begin.t, to: send.end?.t ?? Infinity };
    if (windows.some((window) => overlaps(inFlight, window)))
      late.set(value, secondOf(copies, toldOf(send, value)));
  }
  return { events: renamed(events, late), lateRepeats: late.size };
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

/** Values that were seen in more than one broker group. Retention may have deleted a copy before the replicas were read. */
function copiesInSeveralGroups(
  events: readonly HistoryEvent[],
  sends: ReadonlyMap<string, Send>,
): ReadonlyMap<string, readonly Copy[]> {
  const groupOf = new Map(
    events.flatMap(({ f, k = 0, bg }) => (f === 'drain' && bg !== undefined ? [[k, bg] as const] : [])),
  );
  const first = new Map<string, Copy>();
  const several = new Map<string, Copy[]>();
  for (const [value, copy] of sightings(events, sends)) {
    const known = getOrInsert(first, value, () => copy);
    const isElsewhere = (other: Copy): boolean => groupOf.get(other.queue) !== groupOf.get(copy.queue);
    if (!isElsewhere(known)) continue;
    const copies = getOrInsert(several, value, () => [known]);
    if (copies.every(isElsewhere)) copies.push(copy);
  }
  return several;
}

/** All that senders, consumers and replicas say about places. */
function* sightings(
  events: readonly HistoryEvent[],
  sends: ReadonlyMap<string, Send>,
): Generator<readonly [value: string, Copy]> {
  for (const [value, send] of sends) {
    const told = toldOf(send, value);
    if (told.queue >= 0) yield [value, told];
  }
  for (const event of events) {
    if (event.f !== 'drain' && event.f !== 'poll') continue;
    const { v = [], off = [] } = event.r ?? {};
    for (const [at, value] of v.entries())
      yield [value, { queue: queueAt(event, at), offset: off[at] ?? -1 }];
  }
}

/** Where a drain or a poll saw its value number `at`. */
function queueAt({ f, k = -1, r }: HistoryEvent, at: number): number {
  return f === 'drain' ? k : (r?.k?.[at] ?? -1);
}

/** What the answer said; -1: nothing. */
function toldOf({ begin, end }: Send, value: string): Copy {
  const at = begin.v?.indexOf(value) ?? 0;
  return { queue: end?.r?.k?.[at] ?? -1, offset: end?.r?.off?.[at] ?? -1 };
}

/** The copy that the answer does not mean. */
function secondOf(copies: readonly Copy[], told: Copy): Copy {
  const isMeant = ({ queue, offset }: Copy): boolean =>
    (told.queue < 0 || told.queue === queue) && (told.offset < 0 || told.offset === offset);
  const meant = copies.find(isMeant) ?? copies[0];
  const second = copies.find((copy) => copy !== meant);
  if (second === undefined) throw new RangeError('a value with one copy has no second one');
  return second;
}

const again = (value: string): string => `${value} again`;

function renamed(events: readonly HistoryEvent[], late: ReadonlyMap<string, Copy>): readonly HistoryEvent[] {
  /** What each consumer received last: it answers for that. */
  const received = new Map<string, ReadonlySet<string>>();
  const told: HistoryEvent[] = [];
  for (const event of events) {
    const { f, ph, p, v = [] } = event;
    if (f === 'drain' || f === 'poll') {
      const isLate = (value: string, at: number): boolean => late.get(value)?.queue === queueAt(event, at);
      received.set(p, new Set(event.r?.v?.filter(isLate)));
      told.push(withNames(event, isLate));
    } else if (f === 'ack' || f === 'return') {
      const mine = received.get(p);
      told.push(withNames(event, (value) => mine?.has(value) === true));
    } else {
      told.push(event);
      const values = f === 'send' && ph === 'inv' ? v.filter((value) => late.has(value)) : [];
      // It never ends, so its outcome is unknown. A copy of a half message was committed with the first one.
      const repeat = { ...event, half: undefined, p: `late repeat ${event.i}`, v: values.map(again) };
      if (values.length > 0) told.push(repeat);
    }
  }
  return told;
}

/** The event with new names for those of its values that are late. */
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
