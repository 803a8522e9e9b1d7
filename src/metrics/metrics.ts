import { setImmediate as nextTurn } from 'node:timers/promises';
import { assert } from '../errors/flotilla-error.ts';
import { catalog, type MetricName } from './catalog.ts';
import { DurationHistogram } from './duration-histogram.ts';

/** The labels of one metric sample. Label values must come from a bounded set, so never use message, client or request ids. */
export type Labels = Readonly<Record<string, string>>;
export type Sample = readonly [Labels, number];
export type HistogramSample = readonly [Labels, DurationHistogram];
export type AnySample = readonly [Labels, number | DurationHistogram];
/** Combines this process's samples of a metric with those of other processes. */
type Merge = (name: MetricName, own: Iterable<AnySample>) => Iterable<AnySample>;
/** A function that returns a metric's current value, or its labelled samples. It returns no samples if the value is unknown. */
type Reader = () => number | DurationHistogram | Iterable<Sample | HistogramSample>;

const linesPerTurn = 1000;

function escape(text: string): string {
  if (!/[\\\n"]/.test(text)) return text;
  return text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n').replaceAll('"', '\\"');
}

export function labelText(labels: Labels): string {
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

function* sampleLines(name: string, samples: Iterable<AnySample>): Generator<string> {
  for (const [labels, value] of samples) yield* valueLines(name, labels, value);
}

/** The registry of a process's Prometheus metrics. It reads their values only during a scrape, and does no work between scrapes. */
export class Metrics {
  readonly #readers = new Map<MetricName, Reader>();
  readonly #preparations: (() => Promise<void> | void)[] = [];
  #merge: Merge = (_name, own) => own;

  /** Registers the function that reads a metric's value. Each metric can be registered only once. */
  observe(name: MetricName, read: Reader): void {
    assert(!this.#readers.has(name), `metric ${name} has two readers`);
    this.#readers.set(name, read);
  }

  /** Registers a function that runs at the start of each scrape, to compute values that are expensive or asynchronous. */
  beforeScrape(prepare: () => Promise<void> | void): void {
    this.#preparations.push(prepare);
  }

  /** Makes each scrape include the samples of other processes. */
  mergeWith(merge: Merge): void {
    this.#merge = merge;
  }

  get names(): Iterable<MetricName> {
    return this.#readers.keys();
  }

  /** Returns this process's own samples of a metric. */
  read(name: MetricName): Iterable<AnySample> {
    const found = this.#readers.get(name)?.() ?? [];
    return typeof found === 'number' || found instanceof DurationHistogram ? [[{}, found]] : found;
  }

  /** Renders all metrics in the Prometheus text format. */
  async render(): Promise<string> {
    for (const prepare of this.#preparations) {
      await prepare();
      await nextTurn();
    }
    const lines: string[] = [];
    let pauseAt = linesPerTurn;
    for (const name of this.names) {
      const { help, kind } = catalog[name];
      const samples = this.#merge(name, this.read(name));
      lines.push(`# HELP ${name} ${help}`, `# TYPE ${name} ${kind}`, ...sampleLines(name, samples));
      if (lines.length < pauseAt) continue;
      pauseAt = lines.length + linesPerTurn;
      await nextTurn();
    }
    return `${lines.join('\n')}\n`;
  }
}
