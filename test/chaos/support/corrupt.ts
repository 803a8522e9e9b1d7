import type { HistoryEvent } from '../../../chaos/history/events.ts';
import type { RunRandom } from '../../../chaos/history/random.ts';

/** Corrupts a private copy of a legal history in one way. Returns false if the corruption does not apply to the history. */
export interface Corruptor {
  readonly name: string;
  /** The check that must detect the corruption. */
  readonly id: string;
  corrupt(events: HistoryEvent[], random: RunRandom): boolean;
}

type Log = { floor: number; v: string[]; off: number[] };

export const corruptors: readonly Corruptor[] = [
  {
    name: 'an acknowledged value is dropped',
    id: 'C1',
    corrupt: (events, random) => {
      const victim = pickValue(events, random, 'ok');
      return victim !== undefined && editLogs(events, (log) => remove(log, victim));
    },
  },
  {
    name: 'the tail is dropped on one replica',
    id: 'C19',
    corrupt: (events, random) => {
      const drained = random.pick(drains(events).filter((event) => event.node === 'n2'));
      const log = logOf(drained);
      return log.v.length > 0 && log.v.pop() !== undefined && log.off.pop() !== undefined;
    },
  },
  {
    name: 'two offsets are swapped',
    id: 'C5',
    corrupt: (events, random) => {
      const victim = pickValue(events, random, 'ok');
      return victim !== undefined && editLogs(events, (log) => swap(log, victim));
    },
  },
  {
    name: 'a value is stored a second time',
    id: 'C6',
    corrupt: (events, random) => {
      const victim = pickValue(events, random, 'ok');
      return victim !== undefined && editLogs(events, (log) => append(log, victim, victim));
    },
  },
  {
    name: 'a refused value is stored',
    id: 'C3',
    corrupt: (events, random) => {
      const victim = pickValue(events, random, 'fail');
      const beside = pickValue(events, random, 'ok');
      if (victim === undefined || beside === undefined) return false;
      return editLogs(events, (log) => append(log, victim, beside));
    },
  },
  {
    name: 'a phantom is stored',
    id: 'C4',
    corrupt: (events, random) => {
      const beside = pickValue(events, random, 'ok');
      return beside !== undefined && editLogs(events, (log) => append(log, 'ghost', beside));
    },
  },
  {
    name: 'a value is received before it is sent',
    id: 'C4',
    corrupt: (events) => {
      const polled = events.find((event) => event.f === 'poll' && (event.r?.v?.length ?? 0) > 0);
      const value = polled?.r?.v?.[0];
      const sent = events.find((event) => event.ph === 'inv' && event.f === 'send' && event.v?.[0] === value);
      if (polled === undefined || sent === undefined) return false;
      // Only the clock of the receive is wrong; order in the file does not matter to the checks.
      polled.t = sent.t - 1;
      return true;
    },
  },
  {
    name: 'a received value vanishes',
    id: 'C12',
    corrupt: (events, random) => {
      const polls = events.filter((event) => event.f === 'poll' && (event.r?.v?.length ?? 0) > 0);
      const victim = anyOf(polls, random)?.r?.v?.[0];
      return victim !== undefined && editLogs(events, (log) => remove(log, victim));
    },
  },
  {
    name: 'an acknowledged value is never received',
    id: 'C14',
    corrupt: (events, random) => {
      const victim = pickValue(events, random, 'ok');
      if (victim === undefined) return false;
      removeReceipts(events, victim);
      return true;
    },
  },
  ...['C2', 'C10'].map((id) => ({
    name: 'an acknowledged value before a received one is never received',
    id,
    corrupt: (events: HistoryEvent[], random: RunRandom) => {
      const victim = anyOf(neighbours(events), random)?.[0];
      if (victim === undefined) return false;
      removeReceipts(events, victim);
      return true;
    },
  })),
  {
    name: 'a group receives two values in the place of each other',
    id: 'C8',
    corrupt: (events, random) => {
      const pair = anyOf(neighbours(events), random);
      if (pair === undefined) return false;
      for (const event of events) if (event.f === 'poll') exchange(event.r?.v, pair);
      return true;
    },
  },
  {
    name: 'a value is stored before one that was acknowledged before it was sent',
    id: 'C9',
    corrupt: (events, random) => {
      const pair = anyOf(
        neighbours(events).filter(
          (both) =>
            endOf(events, both[0]) < beginOf(events, both[1]) && !both.some((one) => waits(events, one)),
        ),
        random,
      );
      if (pair === undefined) return false;
      for (const event of drains(events)) exchange(event.r?.v, pair);
      return true;
    },
  },
  {
    name: 'the end of a queue goes back',
    id: 'C13',
    corrupt: (events, random) => corruptRead(events.filter(isRead('bounds', 'end')), random, 'end'),
  },
  {
    name: 'the progress of a group goes back',
    id: 'C15',
    corrupt: (events, random) => corruptRead(events.filter(isRead('progress', 'next')), random, 'next'),
  },
  {
    name: 'the floor of a queue goes back',
    id: 'C16',
    corrupt: (events, random) => {
      const reads = events.filter(({ f, ph }) => f === 'bounds' && ph === 'ok');
      const read = anyOf(reads, random);
      const final = drains(events).find(({ k }) => k === read?.k);
      if (read?.r === undefined || final === undefined) return false;
      read.r = { ...read.r, floor: logOf(final).floor + 1 };
      return true;
    },
  },
  {
    name: 'a message index lacks a record',
    id: 'C27',
    corrupt: (events, random) => {
      const read = anyOf(
        events.filter(({ f, ph }) => f === 'segments' && ph === 'ok'),
        random,
      );
      if (read?.r === undefined) return false;
      read.r = { ...read.r, problems: ['at 88: not listed'] };
      return true;
    },
  },
  {
    name: 'a broker group stores a value of a slice that another one owns',
    id: 'C28',
    corrupt: (events, random) => {
      const read = anyOf(
        events.filter(({ f, ph }) => f === 'segments' && ph === 'ok'),
        random,
      );
      const value = events.find(({ f, ph }) => f === 'send' && ph === 'inv')?.v?.[0];
      if (read?.r === undefined || value === undefined) return false;
      read.r = { ...read.r, slices: { judged: 1, strays: [value] } };
      return true;
    },
  },
  {
    name: 'a broker group retires before its messages are consumed',
    id: 'C29',
    corrupt: (events) => {
      const sent = events.find(({ f, ph, r }) => f === 'send' && ph === 'ok' && (r?.off?.[0] ?? -1) >= 0);
      if (sent === undefined) return false;
      events.push({ i: events.length, t: sent.t, p: 'harness', ph: 'info', f: 'retired' });
      return true;
    },
  },
  {
    name: 'a retried send is stored a second time',
    id: 'C20',
    corrupt: (events, random) => {
      const victim = pickValue(events, random, 'ok');
      const ack = events.find((event) => event.i === ackOf(events).get(victim ?? ''));
      if (victim === undefined || ack?.r === undefined) return false;
      ack.r = { ...ack.r, attempts: 2 };
      return editLogs(events, (log) => append(log, victim, victim));
    },
  },
  {
    name: 'an acknowledged value is redelivered',
    id: 'C21',
    corrupt: (events, random) => {
      const ack = anyOf(
        events.filter(({ f, ph }) => f === 'ack' && ph === 'ok'),
        random,
      );
      const value = ack?.r?.v?.[0];
      return value !== undefined && receiveAgain(events, { value, g: ack?.g });
    },
  },
  {
    name: 'a group receives a value that it does not want',
    id: 'C25',
    corrupt: (events, random) => {
      const blue = new Set(events.filter(({ kind }) => kind === 'blue').flatMap(({ v }) => v ?? []));
      const polls = events.filter(({ f, r }) => f === 'poll' && blue.has(r?.v?.[0] ?? ''));
      const value = anyOf(polls, random)?.r?.v?.[0];
      return value !== undefined && receiveAgain(events, { value, g: 'g1' });
    },
  },
];

/** A receive at the end of the run, of values that were received before. */
function receiveAgain(
  events: HistoryEvent[],
  { value, g }: { value: string; g: string | undefined },
): boolean {
  const first = events.find(({ f, ph, r }) => f === 'poll' && ph === 'ok' && r?.v?.[0] === value);
  const last = events.at(-1);
  if (first === undefined || last === undefined || g === undefined) return false;
  const common = { p: 'c-again', f: 'poll', g } as const;
  events.push({ ...common, i: last.i + 1, t: last.t + 1, ph: 'inv' });
  events.push({ ...common, i: last.i + 2, t: last.t + 2, ph: 'ok', r: { ...first.r } });
  return true;
}

export function anyOf<T>(items: readonly T[], random: RunRandom): T | undefined {
  return items.length === 0 ? undefined : random.pick(items);
}

/** Removes a value from all receives. */
function removeReceipts(events: HistoryEvent[], value: string): void {
  for (const event of events)
    if (event.f === 'poll' && event.r?.v?.[0] === value) event.r = { k: [], off: [], v: [] };
}

/** Line of the acknowledgement of each value. */
function ackOf(events: HistoryEvent[]): Map<string, number> {
  const open = new Map<string, readonly string[]>();
  const acks = new Map<string, number>();
  for (const { i, p, f, ph, v } of events) {
    if (f !== 'send') continue;
    if (ph === 'inv') open.set(p, v ?? []);
    else if (ph === 'ok') for (const value of open.get(p) ?? []) acks.set(value, i);
  }
  return acks;
}

/** Pairs of acknowledged values of different sends, one after the other in a queue. */
function neighbours(events: HistoryEvent[]): [string, string][] {
  const acks = ackOf(events);
  const pairs: [string, string][] = [];
  for (const { node, r } of drains(events)) {
    if (node !== 'n1') continue;
    const values = r?.v ?? [];
    for (const [at, value] of values.entries()) {
      const next = values[at + 1] ?? '';
      const [a, b] = [acks.get(value), acks.get(next)];
      if (a !== undefined && b !== undefined && a !== b) pairs.push([value, next]);
    }
  }
  return pairs;
}

function exchange(values: string[] | undefined, [a, b]: readonly [string, string]): void {
  values?.forEach((value, at) => {
    if (value === a) values[at] = b;
    else if (value === b) values[at] = a;
  });
}

function beginOf(events: HistoryEvent[], value: string): number {
  return (
    events.find(({ f, ph, v }) => f === 'send' && ph === 'inv' && (v ?? []).includes(value))?.t ?? Infinity
  );
}

function endOf(events: HistoryEvent[], value: string): number {
  const line = ackOf(events).get(value);
  return events.find(({ i }) => i === line)?.t ?? Infinity;
}

type Bound = 'end' | 'next';

const isRead =
  (f: 'bounds' | 'progress', what: Bound) =>
  (event: HistoryEvent): boolean =>
    event.f === f && event.ph === 'ok' && (event.r?.[what] ?? 0) > 0;

/** Makes the last read of a queue return less than an earlier read. */
function corruptRead(reads: readonly HistoryEvent[], random: RunRandom, what: Bound): boolean {
  const queues = [...new Set(reads.map(({ k }) => k))].filter(
    (k) => reads.filter((r) => r.k === k).length > 1,
  );
  const queue = anyOf(queues, random);
  const last = reads.findLast(({ k }) => k === queue);
  if (queue === undefined || last?.r === undefined) return false;
  const before = Math.max(
    ...reads.filter((read) => read.k === queue && read !== last).map((read) => read.r?.[what] ?? 0),
  );
  last.r = { ...last.r, [what]: before - 1 };
  return true;
}

function waits(events: HistoryEvent[], value: string): boolean {
  return events.some(({ v, due, half }) => (due ?? half) !== undefined && v?.includes(value) === true);
}

/** A value of a send with this outcome, that did not have to wait. */
export function pickValue(
  events: HistoryEvent[],
  random: RunRandom,
  outcome: 'ok' | 'fail' | 'info',
): string | undefined {
  const openBy = new Map<string, readonly string[]>();
  const values: string[] = [];
  for (const event of events) {
    if (event.f !== 'send') continue;
    if (event.ph === 'inv')
      openBy.set(event.p, (event.due ?? event.half) === undefined ? (event.v ?? []) : []);
    else if (event.ph === outcome) values.push(...(openBy.get(event.p) ?? []));
  }
  return anyOf(values, random);
}

function drains(events: HistoryEvent[]): HistoryEvent[] {
  return events.filter((event) => event.f === 'drain' && event.ph === 'ok');
}

function logOf(event: HistoryEvent): Log {
  const { floor = 0, v = [], off = [] } = event.r ?? {};
  return { floor, v, off };
}

/** Applies an edit to the first queue where it is possible, identically on every replica. */
export function editLogs(events: HistoryEvent[], edit: (log: Log) => boolean): boolean {
  let edited: number | undefined;
  for (const event of drains(events)) {
    if (edited !== undefined && event.k !== edited) continue;
    if (edit(logOf(event))) edited = event.k;
  }
  return edited !== undefined;
}

function remove(log: Log, value: string): boolean {
  const at = log.v.indexOf(value);
  if (at < 0) return false;
  log.v.splice(at, 1);
  log.off.splice(at, 1);
  return true;
}

/** Swaps the value with the one after it. */
function swap(log: Log, value: string): boolean {
  const at = log.v.indexOf(value);
  const next = log.v[at + 1];
  if (at < 0 || next === undefined) return false;
  log.v[at] = next;
  log.v[at + 1] = value;
  return true;
}

export function append(log: Log, value: string, beside: string): boolean {
  if (!log.v.includes(beside)) return false;
  log.off.push((log.off.at(-1) ?? -1) + 1);
  log.v.push(value);
  return true;
}
