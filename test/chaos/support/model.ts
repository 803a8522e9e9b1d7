import type { RunRandom } from '../../../chaos/history/random.ts';
import type { EventResult, HistoryEvent } from '../../../chaos/history/events.ts';

type Draft = Omit<HistoryEvent, 'i' | 't'>;

const kinds = ['red', 'blue'] as const;
type Kind = (typeof kinds)[number];
/** What each consumer group wants. */
const groups: Readonly<Record<string, readonly Kind[]>> = { g0: kinds, g1: ['red'] };

/** What is special about a send: its message group, or that its value waits for its time or for the end of a transaction. */
type Shape = 'plain' | 'm0' | 'm1' | 'delayed' | 'half';
const shapes: readonly Shape[] = [
  'plain',
  'plain',
  'plain',
  'plain',
  'm0',
  'm1',
  'delayed',
  'delayed',
  'half',
  'half',
];
const messageGroups: readonly Shape[] = ['m0', 'm1'];
const waiting: readonly Shape[] = ['delayed', 'half'];
const delayNs = 20_000_000;

interface OpenSend {
  readonly process: string;
  readonly values: readonly string[];
  readonly kind: Kind;
  readonly shape: Shape;
  /** Where the model stored the values; undefined: refused or never stored. */
  stored: { k: number[]; off: number[] } | undefined;
  readonly outcome: 'ok' | 'fail' | 'info-stored' | 'info-lost';
}

const queues = 3;
const replicas = ['n1', 'n2', 'n3'];

/**
 * A model of a fault-free cluster. Queues are arrays, and a send takes effect atomically between its start and end, so its
 * histories are legal by construction.
 */
export class ReferenceModel {
  readonly #random: RunRandom;
  readonly #drafts: { t: number; draft: Draft }[] = [];
  readonly #logs: string[][] = Array.from({ length: queues }, () => []);
  readonly #acked: string[] = [];
  readonly #places = new Map<string, { at: [number, number]; kind: Kind; shape: Shape }>();
  /** Sends whose values are in no queue yet. */
  readonly #waiting: OpenSend[] = [];
  #wakeAt = 0;
  /** By group: what it has acknowledged. */
  readonly #settled = new Map<string, Set<string>>(Object.keys(groups).map((group) => [group, new Set()]));
  #time = 0;
  #ids = 0;

  constructor(random: RunRandom) {
    this.#random = random;
  }

  run(steps: number): HistoryEvent[] {
    for (const [g, wanted] of Object.entries(groups))
      this.#emit({ p: 'harness', ph: 'info', f: 'group', g, v: [...wanted] });
    this.#emit({ p: 'harness', ph: 'info', f: 'phase', v: ['load'] });
    const open: OpenSend[] = [];
    let processes = ['p0', 'p1', 'p2', 'p3'];
    for (let step = 0; step < steps; step++) {
      const busy = new Set(open.map((send) => send.process));
      const idle = processes.filter((process) => !busy.has(process));
      if (idle.length > 0 && this.#random.chance(50)) open.push(this.#begin(this.#random.pick(idle)));
      else if (open.length > 0 && this.#random.chance(80)) {
        const [send] = open.splice(this.#random.below(open.length), 1);
        if (send !== undefined) processes = this.#end(send, processes);
      } else this.#poll(this.#anyStored());
      if (this.#random.chance(30)) this.#read(this.#random.below(queues));
    }
    for (const send of open) processes = this.#end(send, processes);
    this.#emit({ p: 'harness', ph: 'info', f: 'phase', v: ['heal'] });
    this.#wake();
    for (const value of this.#acked) this.#poll(value);
    this.#drain();
    return this.#drafts.map(({ t, draft }, i) => ({ i, t, ...draft }));
  }

  #begin(process: string): OpenSend {
    const shape = this.#random.pick(shapes);
    const count = shape === 'plain' && this.#random.chance(40) ? 3 : 1;
    const values = Array.from({ length: count }, () => `${process}-${this.#ids++}`);
    // A group that filters out part of a message group has no order to keep.
    const kind = shape === 'plain' ? this.#random.pick(kinds) : 'blue';
    this.#emit({ p: process, ph: 'inv', f: 'send', v: values, kind, ...this.#fieldsOf(shape) });
    const outcome = this.#random.pick(['ok', 'ok', 'ok', 'ok', 'fail', 'info-stored', 'info-lost'] as const);
    const send: OpenSend = { process, values, kind, shape, stored: undefined, outcome };
    // Half of the sends take effect at once, the others only when they end.
    if (!waiting.includes(shape) && this.#random.chance(50)) this.#store(send);
    return send;
  }

  #fieldsOf(shape: Shape): Pick<Draft, 'mg' | 'due' | 'half'> {
    if (messageGroups.includes(shape)) return { mg: shape };
    if (shape === 'half') return { half: true };
    if (shape === 'plain') return {};
    this.#wakeAt = this.#time + delayNs;
    return { due: this.#wakeAt };
  }

  /** Time passes: delayed values enter their queues unless they are recalled, and half ones once they are committed. */
  #wake(): void {
    this.#time = Math.max(this.#time, this.#wakeAt);
    for (const send of this.#waiting) {
      const { values, shape, outcome } = send;
      const isStored = shape === 'half' ? this.#endTransaction(values) : !this.#recall(values);
      if (!isStored) continue;
      this.#store(send);
      if (outcome === 'ok') this.#acked.push(...values);
    }
  }

  /** Returns whether the transaction was committed. */
  #endTransaction(values: readonly string[]): boolean {
    const f = this.#random.pick(['commit', 'commit', 'rollback', 'rollback', 'none'] as const);
    if (f !== 'none') this.#decide(f, values, 'ok');
    return f === 'commit';
  }

  /** Returns whether the values were removed. */
  #recall(values: readonly string[]): boolean {
    const ph = this.#random.pick(['ok', 'fail', 'none'] as const);
    if (ph !== 'none') this.#decide('withdraw', values, ph);
    return ph === 'ok';
  }

  #decide(f: 'commit' | 'rollback' | 'withdraw', v: readonly string[], ph: 'ok' | 'fail'): void {
    this.#emit({ p: 'w0', ph: 'inv', f, v: [...v] });
    this.#emit({ p: 'w0', ph, f });
  }

  #store(send: OpenSend): void {
    if (send.stored !== undefined || send.outcome === 'fail' || send.outcome === 'info-lost') return;
    const { shape } = send;
    const queue = messageGroups.includes(shape) ? messageGroups.indexOf(shape) : this.#random.below(queues);
    const log = this.#logs[queue] ?? [];
    const first = log.length;
    log.push(...send.values);
    send.values.forEach((value, index) =>
      this.#places.set(value, { at: [queue, first + index], kind: send.kind, shape }),
    );
    send.stored = { k: send.values.map(() => queue), off: send.values.map((_, index) => first + index) };
  }

  #end(send: OpenSend, processes: string[]): string[] {
    const p = send.process;
    const waits = waiting.includes(send.shape);
    if (!waits) this.#store(send);
    else if (send.outcome === 'ok' || send.outcome === 'info-stored') this.#waiting.push(send);
    if (send.outcome === 'fail') {
      this.#emit({ p, ph: 'fail', f: 'send', err: 'OVERLOADED' });
      return processes;
    }
    if (waits && send.outcome === 'ok') {
      this.#emit({ p, ph: 'ok', f: 'send', r: { k: [-1], off: [-1] } });
      return processes;
    }
    if (send.outcome !== 'ok' || send.stored === undefined) {
      this.#emit({ p, ph: 'info', f: 'send', err: 'DEADLINE_EXCEEDED' });
      return processes.map((process) => (process === p ? `p${10 + this.#ids++}` : process));
    }
    const reported = this.#random.chance(50) ? send.stored.k : send.stored.k.map(() => -1);
    this.#emit({ p, ph: 'ok', f: 'send', r: { k: reported, off: send.stored.off } });
    this.#acked.push(...send.values);
    return processes;
  }

  #anyStored(): string | undefined {
    const values = [...this.#places.keys()];
    return values.length === 0 ? undefined : this.#random.pick(values);
  }

  #poll(value: string | undefined): void {
    const place = value === undefined ? undefined : this.#places.get(value);
    for (const [group, wanted] of Object.entries(groups)) {
      const settled = this.#settled.get(group);
      if (value === undefined || place === undefined) this.#receive(group, undefined);
      else if (wanted.includes(place.kind) && settled?.has(value) === false) {
        this.#deliverBefore(group, place);
        this.#receive(group, { value, at: place.at });
        if (!messageGroups.includes(place.shape) && !this.#random.chance(50)) continue;
        this.#acknowledge(group, value);
        settled.add(value);
      }
    }
  }

  /** Receives and acknowledges all earlier messages of the message group first. */
  #deliverBefore(
    group: string,
    { at: [queue, offset], shape }: { at: [number, number]; shape: Shape },
  ): void {
    if (!messageGroups.includes(shape)) return;
    const settled = this.#settled.get(group);
    for (const [value, place] of this.#places) {
      if (place.shape !== shape || place.at[1] >= offset || settled?.has(value) !== false) continue;
      this.#receive(group, { value, at: [queue, place.at[1]] });
      this.#acknowledge(group, value);
      settled.add(value);
    }
  }

  #receive(g: string, what: { value: string; at: [number, number] } | undefined): void {
    const p = `c-${g}`;
    const r: EventResult =
      what === undefined
        ? { k: [], off: [], v: [] }
        : { k: [what.at[0]], off: [what.at[1]], v: [what.value] };
    this.#emit({ p, ph: 'inv', f: 'poll', g });
    this.#emit({ p, ph: 'ok', f: 'poll', g, r });
  }

  #acknowledge(g: string, value: string): void {
    const p = `c-${g}`;
    this.#emit({ p, ph: 'inv', f: 'ack', g, v: [value] });
    this.#emit({ p, ph: 'ok', f: 'ack', g, r: { v: [value] } });
  }

  /** Reads a queue's bounds and the group's progress in it, which only grows. */
  #read(k: number): void {
    const p = 'r0';
    this.#emit({ p, ph: 'inv', f: 'bounds', k });
    this.#emit({ p, ph: 'ok', f: 'bounds', k, r: { floor: 0, end: this.#logs[k]?.length ?? 0 } });
    this.#emit({ p, ph: 'inv', f: 'progress', g: 'g0', k });
    this.#emit({ p, ph: 'ok', f: 'progress', g: 'g0', k, r: { next: this.#drafts.length } });
  }

  /** Retention may delete what every group has acknowledged, from the beginning of a queue on. */
  #floorOf(log: readonly string[]): number {
    if (!this.#random.chance(30)) return 0;
    const isKept = (value: string): boolean => {
      const kind = this.#places.get(value)?.kind ?? 'red';
      return [...this.#settled].some(
        ([group, done]) => groups[group]?.includes(kind) === true && !done.has(value),
      );
    };
    const first = log.findIndex(isKept);
    return this.#random.below((first < 0 ? log.length : first) + 1);
  }

  #drain(): void {
    const floors = this.#logs.map((log) => this.#floorOf(log));
    for (const node of replicas) {
      this.#logs.forEach((log, k) => {
        const floor = floors[k] ?? 0;
        const p = `d-${node}-${k}`;
        this.#emit({ p, ph: 'inv', f: 'drain', node, k });
        const r = { floor, v: log.slice(floor), off: log.map((_, offset) => offset).slice(floor) };
        this.#emit({ p, ph: 'ok', f: 'drain', node, k, r });
      });
      const p = `s-${node}`;
      this.#emit({ p, ph: 'inv', f: 'segments', node });
      this.#emit({
        p,
        ph: 'ok',
        f: 'segments',
        node,
        r: { bytes: 1, digest: 'ff', blocks: 1, problems: [], slices: { judged: 1, strays: [] } },
      });
    }
  }

  #emit(draft: Draft): void {
    this.#time += 1 + this.#random.below(5_000_000);
    this.#drafts.push({ t: this.#time, draft });
  }
}
