/** One incarnation of a process, which owns events. Its events never run after it dies, and are deferred while it is paused. */
export class Incarnation {
  alive = true;
  /** The end of the current pause, in simulated µs. */
  pausedUntil = 0;
}

export interface SimEvent {
  at: number;
  order: number;
  readonly owner: Incarnation | undefined;
  /** Whether the event became due while its owner was paused. */
  deferred: boolean;
  /** Undefined if the event was cancelled or has already run. */
  run: (() => void) | undefined;
}

/** Yield to the Node.js event loop once per this many waits for promises, so that real timers and I/O are not starved. */
const turnEvery = 1000;

/**
 * Runs events in simulated time, ordered by due time and then by scheduling order. Time is in whole µs. Product code may use
 * promises, so after an event calls `touch`, all resulting microtasks run before the next event.
 */
export class EventLoop {
  now = 0;
  /** Number of events that have run. */
  executed = 0;
  readonly #heap: SimEvent[] = [];
  #order = 0;
  #touched = false;
  #settles = 0;

  schedule(inUs: number, owner: Incarnation | undefined, run: () => void): SimEvent {
    const event: SimEvent = {
      at: this.now + Math.max(0, Math.floor(inUs)),
      order: this.#order++,
      owner,
      deferred: false,
      run,
    };
    this.#push(event);
    return event;
  }

  /** Call this when a promise is created or settled, so that its continuations run before the next event. */
  touch(): void {
    this.#touched = true;
  }

  /** Ends the owner's pause. Its deferred events become due now, in their original order. */
  wake(owner: Incarnation): void {
    if (owner.pausedUntil <= this.now) return;
    owner.pausedUntil = this.now;
    for (const event of this.#heap) if (event.owner === owner && event.deferred) event.at = this.now;
    this.#heap.sort((a, b) => (before(a, b) ? -1 : 1));
  }

  /** Runs the events due up to `untilUs`. Calls `after` after each one, and stops early if it returns false. */
  async runUntil(untilUs: number, after: () => boolean): Promise<void> {
    if (this.#touched) await this.#settle();
    for (let event = this.#heap[0]; event !== undefined && event.at <= untilUs; event = this.#heap[0]) {
      this.#pop();
      if (!this.#isDue(event)) continue;
      this.now = event.at;
      this.executed++;
      const { run } = event;
      event.run = undefined;
      run?.();
      if (this.#touched) await this.#settle();
      if (!after()) return;
    }
    this.now = untilUs;
  }

  #isDue(event: SimEvent): boolean {
    if (event.run === undefined || event.owner?.alive === false) return false;
    if (event.owner === undefined || event.owner.pausedUntil <= event.at) return true;
    // Reschedule a paused owner's events in the order in which they became due. Reuse the event object, so that it can still be
    // cancelled.
    event.at = event.owner.pausedUntil;
    event.deferred = true;
    event.order = this.#order++;
    this.#push(event);
    return false;
  }

  /** Resolves when no microtask is left. */
  #settle(): Promise<void> {
    this.#touched = false;
    return new Promise(++this.#settles % turnEvery === 0 ? afterTurn : afterMicrotasks);
  }

  #push(event: SimEvent): void {
    const heap = this.#heap;
    let at = heap.length;
    heap.push(event);
    while (at > 0) {
      const up = (at - 1) >> 1;
      const parent = heap[up];
      if (parent === undefined || !before(event, parent)) break;
      heap[at] = parent;
      at = up;
    }
    heap[at] = event;
  }

  #pop(): void {
    const heap = this.#heap;
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return;
    let at = 0;
    for (;;) {
      const left = heap[2 * at + 1];
      if (left === undefined) break;
      const right = heap[2 * at + 2];
      const child = right !== undefined && before(right, left) ? right : left;
      if (!before(child, last)) break;
      heap[at] = child;
      at = child === left ? 2 * at + 1 : 2 * at + 2;
    }
    heap[at] = last;
  }
}

function afterTurn(run: () => void): void {
  setImmediate(run);
}

/** A tick that a microtask schedules runs when the microtask queue is empty. Unlike a turn, it needs no system call. */
function afterMicrotasks(run: () => void): void {
  void Promise.resolve().then(() => process.nextTick(run));
}

function before(a: SimEvent, b: SimEvent): boolean {
  return a.at < b.at || (a.at === b.at && a.order < b.order);
}
