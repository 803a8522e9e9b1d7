import { getOrInsert } from '../history/get-or-insert.ts';
import type { HistoryCheckResult, Violation } from '../checks/check.ts';
import type { Facts } from '../checks/facts.ts';
import type { HistoryEvent } from '../history/events.ts';

/** A history line in a report. */
export interface ShownLine {
  readonly event: HistoryEvent;
  /** Number of values omitted from the result for brevity. */
  readonly omitted: number;
  /** Whether the line is evidence of the violation. */
  readonly isHit: boolean;
}

/** A violation with the surrounding history lines. */
export interface ShownViolation extends Violation {
  readonly check: string;
  readonly excerpt: readonly ShownLine[];
}

const shownPerCheck = 3;
const hitsMax = 8;
/** Number of lines from the same process, and of faults and elections, to show before and after each evidence line. */
const around = 2;
/** How many lines to search for context in each direction. This covers many seconds. */
const reach = 20_000;
const linesPerValueMax = 12;
const linesMax = 30;
const valuesMax = 4;

/** Returns the first violations of each check, with related events of their messages, their processes and the cluster. */
export function showViolations(
  events: readonly HistoryEvent[],
  facts: Facts,
  results: readonly HistoryCheckResult[],
): ShownViolation[] {
  const shown = results.flatMap(({ id, violations }) =>
    violations
      .slice(0, shownPerCheck)
      .map((violation) => ({ check: id, violation, values: valuesIn(violation.text, facts) })),
  );
  const linesByValue = linesByValueOf(events, new Set(shown.flatMap(({ values }) => values)));
  return shown.map(({ check, violation, values }) => {
    const hits = violation.events.slice(0, hitsMax);
    const lines = new Set([...hits, ...hits.flatMap((line) => neighbours(events, line))]);
    for (const value of values) for (const line of linesByValue.get(value) ?? []) lines.add(line);
    const excerpt = [...lines]
      .sort((a, b) => a - b)
      .slice(0, linesMax)
      .flatMap((line) => events[line] ?? [])
      .map((event) => ({ ...shorten(event, values), isHit: hits.includes(event.i) }));
    return { ...violation, check, excerpt };
  });
}

/** Returns the values that a violation's text mentions. */
function valuesIn(text: string, { sendOf }: Facts): string[] {
  return text
    .split(/[\s,:;]+/u)
    .filter((word) => sendOf.has(word))
    .slice(0, valuesMax);
}

/** Returns the lines in which each value was sent, received, acknowledged or read. */
function linesByValueOf(events: readonly HistoryEvent[], values: ReadonlySet<string>): Map<string, number[]> {
  const linesByValue = new Map<string, number[]>();
  if (values.size === 0) return linesByValue;
  for (const { i, v = [], r } of events) {
    for (const value of [...v, ...(r?.v ?? [])]) {
      if (!values.has(value)) continue;
      const valueLines = getOrInsert(linesByValue, value, () => []);
      if (valueLines.length < linesPerValueMax) valueLines.push(i);
    }
  }
  return linesByValue;
}

/** Returns the nearest lines before and after `line` that belong to the same process, a fault or an election. */
function neighbours(events: readonly HistoryEvent[], line: number): number[] {
  const process = events[line]?.p;
  const isCause = ({ f }: HistoryEvent): boolean => f === 'nemesis' || f === 'leader';
  return [...nearest(events, line, ({ p }) => p === process), ...nearest(events, line, isCause)];
}

function nearest(
  events: readonly HistoryEvent[],
  line: number,
  isNear: (event: HistoryEvent) => boolean,
): number[] {
  const found: number[] = [];
  for (const by of [-1, 1]) {
    for (let steps = 1, left = around; steps <= reach && left > 0; steps++) {
      const event = events[line + by * steps];
      if (event === undefined) break;
      if (!isNear(event)) continue;
      found.push(event.i);
      left--;
    }
  }
  return found;
}

/** Removes unrelated values from a result, because a queue read can have hundreds. */
function shorten(event: HistoryEvent, values: readonly string[]): Omit<ShownLine, 'isHit'> {
  const { v = [], k, off, ...rest } = event.r ?? {};
  if (v.length <= valuesMax) return { event, omitted: 0 };
  const kept = [...v.keys()].filter((at) => values.includes(v[at] ?? ''));
  const pick = <T>(items: readonly T[]): T[] => kept.flatMap((at) => items[at] ?? []);
  const r = {
    ...rest,
    ...(k === undefined ? {} : { k: pick(k) }),
    ...(off === undefined ? {} : { off: pick(off) }),
    v: pick(v),
  };
  return { event: { ...event, r }, omitted: v.length - kept.length };
}
