import { parseEvent, type HistoryEvent } from '../../../chaos/history/events.ts';

type Draft = Omit<HistoryEvent, 'i' | 't'>;
/** `[queue, offset]`. A queue of -1 is unknown. */
type Place = readonly [number, number];

/** Writes small histories by hand; one millisecond passes per event. */
export class HistoryBuilder {
  readonly #events: HistoryEvent[] = [];
  #time = 0;
  #brokerGroup: string | undefined;

  add(draft: Draft): this {
    this.#time += 1_000_000;
    this.#events.push({ i: this.#events.length, t: this.#time, ...draft });
    return this;
  }

  /** Lets time pass. */
  wait(ms: number): this {
    this.#time += ms * 1e6;
    return this;
  }

  begin(p: string, ...v: string[]): this {
    return this.add({ p, ph: 'inv', f: 'send', v });
  }

  ack(p: string, ...at: Place[]): this {
    const r = { k: at.map(([queue]) => queue), off: at.map(([, offset]) => offset) };
    return this.add({ p, ph: 'ok', f: 'send', r, node: 'n1' });
  }

  refuse(p: string): this {
    return this.add({ p, ph: 'fail', f: 'send', err: 'OVERLOADED' });
  }

  unknown(p: string, attempts = 1): this {
    return this.add({ p, ph: 'info', f: 'send', err: 'DEADLINE_EXCEEDED', r: { attempts } });
  }

  /** An acknowledged send of one value. */
  sent(p: string, value: string, at: Place): this {
    return this.begin(p, value).ack(p, at);
  }

  poll(g: string, value: string, at: Place): this {
    return this.receive(g, [[value, at]]);
  }

  /** Records one receive of several values. `invisibleMs` is their invisible time. */
  receive(g: string, values: readonly (readonly [string, Place])[], invisibleMs?: number): this {
    this.add({
      p: g,
      ph: 'inv',
      f: 'poll',
      g,
      ...(invisibleMs === undefined ? {} : { hidden: invisibleMs * 1e6 }),
    });
    const k = values.map(([, [queue]]) => queue);
    const off = values.map(([, [, offset]]) => offset);
    return this.add({ p: g, ph: 'ok', f: 'poll', g, r: { k, off, v: values.map(([value]) => value) } });
  }

  /** Records a successful ack or nack of the values. */
  settle(f: 'ack' | 'return', g: string, ...v: string[]): this {
    const p = `${f}-${g}`;
    return this.add({ p, ph: 'inv', f, g, v }).add({ p, ph: 'ok', f, g, r: { v } });
  }

  /** Records an ack or nack with an unknown outcome. */
  settleUnknown(f: 'ack' | 'return', g: string, ...v: string[]): this {
    const p = `${f}-${g}-${this.#events.length}`;
    return this.add({ p, ph: 'inv', f, g, v }).add({ p, ph: 'info', f, g, err: 'UNAVAILABLE' });
  }

  /** Records a failed ack or nack. */
  settleFailed(f: 'ack' | 'return', g: string, ...v: string[]): this {
    const p = `${f}-${g}`;
    return this.add({ p, ph: 'inv', f, g, v }).add({ p, ph: 'ok', f, g, r: { v: [] } });
  }

  /** A group that wants only these kinds. */
  wants(g: string, ...v: string[]): this {
    return this.add({ p: 'harness', ph: 'info', f: 'group', g, v });
  }

  /** Records an acknowledged send with additional fields. */
  sentAs(p: string, value: string, at: Place, what: { kind?: string; mg?: string }): this {
    return this.add({ p, ph: 'inv', f: 'send', v: [value], ...what }).ack(p, at);
  }

  /** An acknowledged send of one delayed value. */
  delayed(p: string, value: string, waitMs: number): this {
    const due = this.#time + waitMs * 1e6;
    return this.add({ p, ph: 'inv', f: 'send', v: [value], due }).ack(p, [-1, -1]);
  }

  /** An acknowledged half message. */
  half(p: string, value: string): this {
    return this.add({ p, ph: 'inv', f: 'send', v: [value], half: true }).ack(p, [-1, -1]);
  }

  end(f: 'commit' | 'rollback', value: string, ph: 'ok' | 'fail' | 'info'): this {
    const p = `${f}-${value}`;
    this.add({ p, ph: 'inv', f, v: [value] });
    return this.add({ p, ph, f, ...(ph === 'ok' ? {} : { err: 'no' }) });
  }

  withdraw(value: string, ph: 'ok' | 'fail' | 'info'): this {
    const p = `w-${value}`;
    this.add({ p, ph: 'inv', f: 'withdraw', v: [value] });
    return this.add({ p, ph, f: 'withdraw', ...(ph === 'ok' ? {} : { err: 'no' }) });
  }

  /** Replicas that are read from now on are of this broker group. */
  inGroup(name: string): this {
    this.#brokerGroup = name;
    return this;
  }

  /** The final content of a queue, from `floor` on, on each of the nodes. */
  drain(nodes: readonly string[], k: number, values: readonly string[], floor = 0): this {
    return this.drainAt(nodes, k, { floor, v: values, off: values.map((_, index) => floor + index) });
  }

  drainAt(
    nodes: readonly string[],
    k: number,
    r: { floor: number; v: readonly string[]; off: readonly number[] },
  ): this {
    for (const node of nodes) {
      const p = `d-${node}-${k}`;
      this.add({ p, ph: 'inv', f: 'drain', node, k, bg: this.#brokerGroup });
      this.add({ p, ph: 'ok', f: 'drain', node, k, r: { floor: r.floor, v: [...r.v], off: [...r.off] } });
    }
    return this;
  }

  /** A read of the bounds of a queue. */
  bounds(k: number, r: { floor: number; end: number }): this {
    return this.add({ p: 'r', ph: 'inv', f: 'bounds', k }).add({ p: 'r', ph: 'ok', f: 'bounds', k, r });
  }

  /** A read of the progress of a group. */
  progress(g: string, k: number, next: number): this {
    this.add({ p: 'r', ph: 'inv', f: 'progress', g, k });
    return this.add({ p: 'r', ph: 'ok', f: 'progress', g, k, r: { next } });
  }

  /** @param strays values of slices that broker group g1 owns */
  segments(
    node: string,
    bytes: number,
    digest: string,
    { problems = [], strays = [] }: { problems?: string[]; strays?: string[] } = {},
  ): this {
    this.add({ p: `s-${node}`, ph: 'inv', f: 'segments', node, bg: this.#brokerGroup });
    return this.add({
      p: `s-${node}`,
      ph: 'ok',
      f: 'segments',
      node,
      r: {
        bytes,
        digest,
        blocks: 1,
        problems,
        slices: { judged: 1, strays, owners: strays.map(() => 'g1') },
      },
    });
  }

  kill(node: string, effective = true): this {
    this.add({ p: 'nemesis', ph: 'inv', f: 'nemesis', v: ['kill-leader'], kind: 'process', node });
    return this.add({
      p: 'nemesis',
      ph: 'ok',
      f: 'nemesis',
      kind: 'process',
      node,
      r: { effective, termBefore: 1, termAfter: effective ? 2 : 1 },
    });
  }

  phase(name: string): this {
    return this.add({ p: 'harness', ph: 'info', f: 'phase', v: [name] });
  }

  /** Returns the events as they would be read from a file. */
  build(): HistoryEvent[] {
    return this.#events.map((event) => parseEvent(JSON.stringify(event)));
  }
}

export const nodes = ['n1', 'n2', 'n3'] as const;
