import { markNames, type MarkName } from '../../../src/marks/marks.ts';
import { marksOutsideSimulation } from '../marks-outside.ts';
import type { PlannedFault, SimPlan } from '../plan.ts';
import type { SimResult } from '../simulation.ts';

const simulatedMarks = markNames.filter((name) => !(name in marksOutsideSimulation));

/** Accumulates the totals of many runs for the final summary. */
export class Totals {
  runs = 0;
  failed = 0;
  readonly #startedAt = performance.now();
  readonly #effects = new Map<string, number>();
  /** Number of runs that reached each mark. */
  readonly #marks = new Map<MarkName, number>();
  #events = 0;
  #acknowledged = 0;
  #simulatedMs = 0;

  add(result: SimResult): void {
    this.runs++;
    if (result.failure !== undefined) this.failed++;
    this.#events += result.events;
    this.#acknowledged += result.acknowledged;
    this.#simulatedMs += result.simulatedMs;
    for (const name of result.marks.keys()) this.#marks.set(name, (this.#marks.get(name) ?? 0) + 1);
    for (const [name, count] of result.effects)
      this.#effects.set(name, (this.#effects.get(name) ?? 0) + count);
  }

  /** Marks that the simulation should reach, and that no run has reached. */
  get unreached(): readonly MarkName[] {
    return simulatedMarks.filter((name) => !this.#marks.has(name));
  }

  /** Returns a progress line. */
  progress(): string {
    const seconds = (performance.now() - this.#startedAt) / 1000;
    const perSecond = Math.round(this.#events / seconds);
    const perMinute = Math.round((60 * this.runs) / seconds);
    return `${this.runs} runs, ${this.failed} failed, ${perSecond} events/s, ${perMinute} runs/min`;
  }

  lines({ listsMarks } = { listsMarks: true }): string[] {
    return [
      'faults that took effect, and their consequences:',
      ...table([...this.#effects].toSorted(([a], [b]) => (a < b ? -1 : 1))),
      ...(listsMarks ? this.#markLines() : []),
      `${Math.round(this.#simulatedMs / 1000)} simulated seconds, ${this.#events} events, ${this.#acknowledged} acknowledged sends`,
      this.progress(),
    ];
  }

  #markLines(): string[] {
    return [
      'runs that reached each rare state:',
      ...table(simulatedMarks.map((name) => [name, this.#marks.get(name) ?? 0])),
      'rare states that other tests cover instead:',
      ...Object.entries(marksOutsideSimulation).map(([name, { test }]) => `  ${name}: ${test}`),
      ...(this.unreached.length === 0 ? [] : [`never reached: ${this.unreached.join(', ')}`]),
    ];
  }
}

function table(rows: readonly (readonly [string, number])[]): string[] {
  const width = Math.max(0, ...rows.map(([name]) => name.length));
  return rows.map(([name, count]) => `  ${name.padEnd(width)} ${String(count).padStart(9)}`);
}

/** Summarises the result of one run. */
export function resultLine(
  seed: number,
  { failure, events, simulatedMs, acknowledged, digest }: SimResult,
): string {
  const verdict = failure === undefined ? 'held' : `BROKEN ${failure.text}`;
  return `seed ${seed}: ${verdict}\n  ${events} events, ${simulatedMs} ms, ${acknowledged} acknowledged, trace ${digest}`;
}

export function planLines({ options, faults, further = [], archive }: SimPlan): string[] {
  return [
    `options ${JSON.stringify(options)}`,
    ...(archive === undefined ? [] : [`archive ${JSON.stringify(archive)}`]),
    ...faults.map(faultLine),
    ...further.flatMap((group, i) => [
      `broker group g${i + 1} of ${group.nodes}, with the same options`,
      ...group.faults.map(faultLine),
    ]),
  ];
}

/** Formats a fault. Its target is `leader` or a node number within the broker group. */
function faultLine({ atMs, kind, target, amount }: PlannedFault): string {
  return `  ${String(atMs).padStart(6)} ms  ${kind} ${target} ${amount}`;
}
