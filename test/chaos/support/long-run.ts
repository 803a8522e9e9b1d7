import { RunRandom } from '../../../chaos/history/random.ts';
import type { HistoryEvent } from '../../../chaos/history/events.ts';

type Draft = Omit<HistoryEvent, 'i' | 't'>;

/** A fault of a made-up run. Times in ms from the start of the load. */
export interface MadeFault {
  readonly name: string;
  readonly node?: string;
  readonly atMs: number;
  readonly lengthMs: number;
  /** Time without acknowledgements after it begins. */
  readonly pauseMs: number;
  readonly effective: boolean;
  readonly evidence?: string;
}

interface LongRunPlan {
  readonly seconds: number;
  readonly sendsPerSecond: number;
  readonly faults: readonly MadeFault[];
  readonly seed: number;
}

interface Stored {
  readonly value: string;
  readonly queue: number;
  readonly offset: number;
  readonly at: number;
}

const queues = 8;
const groups = ['orders', 'audit'] as const;
const replicas = ['broker-0', 'broker-1', 'broker-2'] as const;
const batch = 3;
const chunk = 512;
const msNs = 1e6;

/** The history of a run of any length under faults, as the harness would write it: legal, and made without a cluster. */
export class LongRun {
  readonly #plan: LongRunPlan;
  readonly #random: RunRandom;
  readonly #drafts: { readonly t: number; readonly draft: Draft }[] = [];
  readonly #logs: Stored[][] = Array.from({ length: queues }, () => []);
  readonly #stored: Stored[] = [];
  #processes = 0;
  #term = 1;

  constructor(plan: LongRunPlan) {
    this.#plan = plan;
    this.#random = new RunRandom(plan.seed);
  }

  events(): HistoryEvent[] {
    const { seconds, faults } = this.#plan;
    this.#at(0, { p: 'harness', ph: 'info', f: 'phase', v: ['load'] });
    this.#at(0, { p: 'leader-watch', ph: 'info', f: 'leader', node: 'broker-0', r: { term: 1 } });
    for (const fault of faults) this.#fault(fault);
    this.#sends();
    const endMs = seconds * 1000 + 12_000;
    this.#at(seconds * 1000, { p: 'harness', ph: 'info', f: 'phase', v: ['heal'] });
    for (const group of groups) this.#receives(group);
    this.#at(endMs, { p: 'harness', ph: 'info', f: 'phase', v: ['drain'] });
    this.#drain(endMs + 1);
    this.#at(endMs + 2_000, { p: 'harness', ph: 'info', f: 'phase', v: ['end'] });
    return this.#drafts
      .sort((a, b) => a.t - b.t)
      .map(({ t, draft }, i) => ({ i, t: Math.round(t * msNs), ...draft }));
  }

  #at(t: number, draft: Draft): void {
    this.#drafts.push({ t, draft });
  }

  #fault({ name, node, atMs, lengthMs, pauseMs, effective, evidence }: MadeFault): void {
    const p = `nemesis${this.#processes++}`;
    const common: Omit<Draft, 'ph'> = {
      p,
      f: 'nemesis',
      v: [name],
      ...(node === undefined ? {} : { node }),
    };
    this.#at(atMs, { ...common, ph: 'inv' });
    const termBefore = this.#term;
    if (pauseMs > 300) {
      const leader = replicas[this.#random.below(replicas.length)] ?? 'broker-0';
      this.#term += 1 + this.#random.below(2);
      const r = { term: this.#term };
      this.#at(atMs + pauseMs - 150, { p: 'leader-watch', ph: 'info', f: 'leader', r });
      this.#at(atMs + pauseMs - 50, { p: 'leader-watch', ph: 'info', f: 'leader', node: leader, r });
    }
    const measured = evidence === undefined ? {} : { evidence };
    const r = { effective, ...measured, termBefore, termAfter: this.#term };
    this.#at(atMs + lengthMs, { ...common, ph: 'ok', r });
  }

  #sends(): void {
    const { seconds, sendsPerSecond, faults } = this.#plan;
    const freeAt: { id: string; at: number }[] = [];
    for (let n = 0; n < seconds * sendsPerSecond; n++) {
      const begunAt = (n * 1000) / sendsPerSecond + 1;
      const pause = faults.find(({ atMs, pauseMs }) => begunAt >= atMs && begunAt < atMs + pauseMs);
      const endsAt =
        (pause === undefined ? begunAt : pause.atMs + pause.pauseMs) + 2 + this.#random.below(900) / 100;
      let process = freeAt.find(({ at }) => at < begunAt);
      if (process === undefined) freeAt.push((process = { id: `p${this.#processes++}`, at: 0 }));
      const outcome =
        pause === undefined ? 'ok' : this.#random.pick(['ok', 'ok', 'ok', 'info', 'fail'] as const);
      const value = `01${String(n).padStart(32, '0')}`;
      const p = process.id;
      process.at = endsAt;
      this.#at(begunAt, { p, ph: 'inv', f: 'send', v: [value], kind: 'normal' });
      if (outcome === 'ok') {
        const { queue, offset } = this.#store(value, endsAt);
        const r = { k: [queue], off: [offset], attempts: pause === undefined ? 1 : 3 };
        this.#at(endsAt, { p, ph: 'ok', f: 'send', kind: 'normal', r, node: this.#random.pick(replicas) });
        continue;
      }
      this.#at(endsAt, { p, ph: outcome, f: 'send', kind: 'normal', err: 'gRPC 14 UNAVAILABLE' });
      if (outcome === 'info') process.id = `p${this.#processes++}`;
    }
  }

  #store(value: string, at: number): Stored {
    const queue = this.#random.below(queues);
    const log = this.#logs[queue] ?? [];
    const stored = { value, queue, offset: log.length, at };
    log.push(stored);
    this.#stored.push(stored);
    return stored;
  }

  #receives(g: string): void {
    const p = `c-${g}`;
    let t = 1;
    for (let from = 0; from < this.#stored.length; from += batch) {
      const got = this.#stored.slice(from, from + batch);
      this.#at(t, { p, ph: 'inv', f: 'poll', g, node: 'broker-1', hidden: 1e10 });
      t = Math.max(t, ...got.map(({ at }) => at)) + 1;
      const v = got.map(({ value }) => value);
      const r = { k: got.map(({ queue }) => queue), off: got.map(({ offset }) => offset), v };
      this.#at(t, { p, ph: 'ok', f: 'poll', g, node: 'broker-1', hidden: 1e10, r });
      this.#at(t + 0.1, { p, ph: 'inv', f: 'ack', g, v });
      this.#at(t + 1, { p, ph: 'ok', f: 'ack', g, r: { v } });
      t += 1.1;
    }
  }

  /** Each replica once through its API, once from its files. */
  #drain(t: number): void {
    for (const node of replicas.flatMap((name) => [name, `${name} disk`])) {
      for (const [k, log] of this.#logs.entries()) {
        for (let from = 0; from === 0 || from < log.length; from += chunk) {
          const part = log.slice(from, from + chunk);
          const r = { floor: 0, v: part.map(({ value }) => value), off: part.map(({ offset }) => offset) };
          const p = `d${this.#processes++}`;
          this.#at(t, { p, ph: 'inv', f: 'drain', node, k });
          this.#at(t + 1, { p, ph: 'ok', f: 'drain', node, k, r });
        }
      }
    }
  }
}
