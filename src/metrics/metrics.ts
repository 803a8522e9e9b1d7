import { setImmediate as nextTurn } from 'node:timers/promises';
import { assert } from '../errors/flotilla-error.ts';
import { catalog, type MetricName } from './catalog.ts';
import { DurationHistogram } from './duration-histogram.ts';

/** The labels of one metric sample. Label values must come from a bounded set, so never use message, client or request ids. */
export type Labels = Readonly<Record<string, string>>;
export type Sample = readonly [Labels, number];
export type HistogramSample = readonly [Labels, DurationHistogram];
/** A function that returns a metric's current value, or its labelled samples. It returns no samples if the value is unknown. */
type Reader = () => number | DurationHistogram | Iterable<Sample | HistogramSample>;

const linesPerTurn = 1000;

function escape(text: string): string {
  if (!/[\\\n"]/.test(text)) return text;
  return text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n').replaceAll('"', '\\"');
}

function labelText(labels: Labels): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}="${escape(value)}"`);
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`;
}

function* valueLines(name: string, labels: Labels, value: number | DurationHistogram): Generator<string> {
  if (typeof value === 'number') {
    yield `${name}${labelText(labels)} ${value}`;
    return;
  }
  for (const [bound, count] of value.cumulative())
    yield `${name}_bucket${labelText({ ...labels, le: bound === Infinity ? '+Inf' : String(bound) })} ${count}`;
  yield `${name}_sum${labelText(labels)} ${value.sumSeconds}`;
  yield `${name}_count${labelText(labels)} ${value.count}`;
}

function* sampleLines(name: string, read: Reader): Generator<string> {
  const found = read();
  if (typeof found === 'number' || found instanceof DurationHistogram) yield* valueLines(name, {}, found);
  else for (const [labels, value] of found) yield* valueLines(name, labels, value);
}

/** The registry of a process's Prometheus metrics. It reads their values only during a scrape, and does no work between scrapes. */
export class Metrics {
  readonly #readers = new Map<MetricName, Reader>();
  readonly #preparations: (() => Promise<void> | void)[] = [];

  /** Registers the function that reads a metric's value. Each metric can be registered only once. */
  observe(name: MetricName, read: Reader): void {
    assert(!this.#readers.has(name), `metric ${name} has two readers`);
    this.#readers.set(name, read);
  }

  /** Registers a function that runs at the start of each scrape, to compute values that are expensive or asynchronous. */
  beforeScrape(prepare: () => Promise<void> | void): void {
    this.#preparations.push(prepare);
  }

  /** Renders all metrics in the Prometheus text format. */
  async render(): Promise<string> {
    for (const prepare of this.#preparations) {
      await prepare();
      await nextTurn();
    }
    const lines: string[] = [];
    let pauseAt = linesPerTurn;
    for (const [name, read] of this.#readers) {
      const { help, kind } = catalog[name];
      lines.push(`# HELP ${name} ${help}`, `# TYPE ${name} ${kind}`, ...sampleLines(name, read));
      if (lines.length < pauseAt) continue;
      pauseAt = lines.length + linesPerTurn;
      await nextTurn();
    }
    return `${lines.join('\n')}\n`;
  }
}
