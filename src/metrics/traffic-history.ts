import type { Clock } from '../runtime/clock.ts';
import type { Traffic } from './traffic.ts';

type Counts = Readonly<Record<string, number>>;

const tickMs = 10_000;
const countersPerTurn = 512;
/** Each window is sampled every `ticks` ticks, and spans `steps` such intervals plus the time since the last sample. */
const windows = {
  tenSeconds: { ticks: 1, steps: 1 },
  minute: { ticks: 1, steps: 6 },
  tenMinutes: { ticks: 6, steps: 10 },
  hour: { ticks: 60, steps: 6 },
  day: { ticks: 360, steps: 24 },
} as const;

type WindowName = keyof typeof windows;

interface Growth {
  readonly sum: number;
  readonly perSecond: number;
}

export type Growths = Readonly<Record<WindowName, Growth>>;

/** Names one counter of the broker, of a topic, or of a consumer group on a topic. */
export type Counter =
  | { readonly of: 'broker'; readonly field: 'stored' | 'delivered' }
  | { readonly of: 'topic'; readonly topic: string; readonly field: 'messages' | 'bytes' }
  | {
      readonly of: 'group';
      readonly topic: string;
      readonly group: string;
      readonly field: 'messages' | 'bytes' | 'sentBack';
    };

/** The broker's totals now, and at the last two local midnights. */
export type TrafficTotals = Readonly<Record<'total' | 'today' | 'yesterday', Traffic['total']>>;

interface Window {
  readonly ticks: number;
  readonly steps: number;
  /** The times of the samples, oldest first. */
  readonly timesMs: number[];
  /** The samples of each set of counters. Counters that were created later than the oldest sample have fewer samples. */
  readonly samples: WeakMap<Counts, Counts[]>;
}

/** Samples the traffic counters, so that a broker can report recent rates and daily totals without a Prometheus server. */
export class TrafficHistory implements Disposable {
  readonly traffic: Traffic;
  /** The totals at the last two local midnights. They are zero if the process started later. */
  midnights: { readonly today: Traffic['total']; readonly yesterday: Traffic['total'] };
  readonly #clock: Pick<Clock, 'every' | 'monotonicMs' | 'wallMs' | 'soon'>;
  readonly #timer: Disposable;
  readonly #windows = new Map<string, Window>();
  /** The counters that the current sample has not copied yet, and the windows to which it adds them. */
  #unsampled = new Set<Counts>();
  #due: readonly Window[] = [];
  #ticks = 0;
  #day: string;

  constructor(traffic: Traffic, clock: Pick<Clock, 'every' | 'monotonicMs' | 'wallMs' | 'soon'>) {
    this.traffic = traffic;
    this.#clock = clock;
    this.midnights = { today: { ...traffic.total }, yesterday: { ...traffic.total } };
    this.#day = new Date(clock.wallMs()).toDateString();
    for (const [name, shape] of Object.entries(windows))
      this.#windows.set(name, { ...shape, timesMs: [], samples: new WeakMap() });
    this.#sample();
    this.#timer = clock.every(tickMs, () => this.#sample());
  }

  /** Returns how much one counter has grown in a window. `counts` must be one of the objects that `traffic` increments. */
  growth<Field extends string>(
    counts: Readonly<Record<Field, number>>,
    field: Field,
    name: WindowName,
  ): Growth {
    this.#copy(counts);
    const window = this.#windows.get(name);
    const samples = window?.samples.get(counts) ?? [];
    const before = samples.length === window?.timesMs.length ? samples[0]?.[field] : 0;
    const sum = counts[field] - (before ?? 0);
    const elapsedMs = this.#clock.monotonicMs() - (window?.timesMs[0] ?? 0);
    return { sum, perSecond: elapsedMs > 0 ? (sum * 1000) / elapsedMs : 0 };
  }

  /** Returns a counter's growth in every window, or undefined if nothing was counted for its topic or consumer group. */
  growths(counter: Counter): Growths | undefined {
    const { total, topics, consumers } = this.traffic;
    if (counter.of === 'broker') return this.#growths(total, counter.field);
    return counter.of === 'topic'
      ? this.#growths(topics.find(counter.topic), counter.field)
      : this.#growths(consumers.find(counter.topic, counter.group), counter.field);
  }

  #growths<Field extends string>(
    counts: Readonly<Record<Field, number>> | undefined,
    field: Field,
  ): Growths | undefined {
    if (counts === undefined) return undefined;
    const during = (name: WindowName): Growth => this.growth(counts, field, name);
    return {
      tenSeconds: during('tenSeconds'),
      minute: during('minute'),
      tenMinutes: during('tenMinutes'),
      hour: during('hour'),
      day: during('day'),
    };
  }

  #sample(): void {
    const { total, topics, consumers } = this.traffic;
    for (const counts of this.#unsampled) this.#copy(counts);
    this.#due = [...this.#windows.values()].filter(({ ticks }) => this.#ticks % ticks === 0);
    this.#ticks += 1;
    for (const { timesMs, steps } of this.#due) append(timesMs, this.#clock.monotonicMs(), steps);
    this.#unsampled = new Set<Counts>([total, ...topics, ...consumers]);
    this.#copySome();
    const day = new Date(this.#clock.wallMs()).toDateString();
    if (day !== this.#day) this.midnights = { today: { ...total }, yesterday: this.midnights.today };
    this.#day = day;
  }

  #copySome(): void {
    let copied = 0;
    for (const counts of this.#unsampled) {
      if (++copied > countersPerTurn) return this.#clock.soon(() => this.#copySome());
      this.#copy(counts);
    }
  }

  #copy(counts: Counts): void {
    if (!this.#unsampled.delete(counts)) return;
    const copy = this.#copyOf(counts);
    for (const { samples, steps } of this.#due)
      samples.set(counts, append(samples.get(counts) ?? [], copy, steps));
  }

  /** Idle counters share one copy among all their samples. */
  #copyOf(counts: Counts): Counts {
    const last = this.#windows.get('tenSeconds')?.samples.get(counts)?.at(-1);
    for (const field in counts) if (last?.[field] !== counts[field]) return { ...counts };
    return last ?? counts;
  }

  [Symbol.dispose](): void {
    this.#timer[Symbol.dispose]();
  }
}

function append<T>(samples: T[], sample: T, steps: number): T[] {
  if (samples.push(sample) > steps + 1) samples.shift();
  return samples;
}
