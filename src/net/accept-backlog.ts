import type { Server } from 'node:net';

export const backlogLimits = {
  /** The number of connections that may wait to be accepted. The default of 511 overflows when a fleet of clients reconnects. */
  maximum: 4096,
  minimum: 16,
  /** How long a connection waits to be accepted by an overloaded port. */
  waitMs: 250,
  /** How long the accept queue may stay non-empty before the port counts as overloaded. */
  burstMs: 500,
  /** A port that accepts fewer connections per second cannot accept a whole burst before its clients time out. */
  slowPerSecond: 100,
  /** How long the accept queue of a slow port may stay non-empty before the first reset. */
  slowBurstMs: 2000,
} as const;

export interface BacklogHost {
  monotonicMs(): number;
  setBacklog(backlog: number): void;
  /** Resets the connections in the accept queue. Undefined if their clients may have sent messages that would be lost. */
  readonly resetQueue?: (() => void) | undefined;
  /** Called repeatedly while the port is overloaded, with the time since the previous call or the start of the overload. */
  onOverload(ms: number): void;
}

/**
 * Keeps the kernel's accept queue short while clients connect faster than the process can serve them.
 *
 * Node.js accepts one connection per turn of the event loop, oldest first. In a long queue, every client would time out before its
 * turn, and then queue again. An overloaded port therefore reduces its backlog to the connections that it accepts in `waitMs`. The
 * kernel ignores further SYN packets, which costs the process nothing, and the clients' TCP stacks retransmit them.
 *
 * Ignored clients retry only after their timeout, which keeps a slow port overloaded long after the storm. If it can, such a port
 * therefore resets its whole queue instead, which is just as cheap.
 */
export class AcceptBacklog {
  readonly #host: BacklogHost;
  #backlog: number = backlogLimits.maximum;
  #changedMs = 0;
  /** The current measurement. It is undefined while the accept queue is empty. */
  #window: { readonly startMs: number; accepted: number } | undefined;
  #hasAccepted = false;
  #resetMs = -Infinity;

  constructor(host: BacklogHost) {
    this.#host = host;
  }

  /** Must be called for each accepted connection. */
  accepted(): void {
    if (this.#window === undefined) setImmediate(() => this.#endTurn());
    this.#window ??= { startMs: this.#host.monotonicMs(), accepted: 0 };
    this.#window.accepted += 1;
    this.#hasAccepted = true;
  }

  /** Doubles a reduced backlog if the overload has ended. Returns whether the backlog is still reduced. */
  recover(): boolean {
    const { maximum, waitMs } = backlogLimits;
    const nowMs = this.#host.monotonicMs();
    if (this.#window === undefined && nowMs - this.#changedMs >= waitMs)
      this.#set(Math.min(2 * this.#backlog, maximum), nowMs);
    return this.#backlog < maximum;
  }

  /** A turn without a new connection proves that the accept queue is empty. */
  #endTurn(): void {
    if (!this.#hasAccepted) this.#window = undefined;
    this.#hasAccepted = false;
    if (this.#window === undefined) return;
    setImmediate(() => this.#endTurn());
    const { maximum, minimum, waitMs, burstMs, slowPerSecond } = backlogLimits;
    const { startMs, accepted } = this.#window;
    const nowMs = this.#host.monotonicMs();
    const elapsedMs = nowMs - startMs;
    if (this.#host.resetQueue !== undefined && 1000 * accepted < slowPerSecond * elapsedMs)
      return this.#resetIfDue(nowMs, elapsedMs, accepted);
    if (accepted < minimum || elapsedMs < (this.#backlog < maximum ? waitMs : burstMs)) return;
    this.#window = { startMs: nowMs, accepted: 0 };
    // The backlog never grows here, because connections whose clients have left are cheap, and inflate the rate.
    this.#set(Math.min(this.#backlog, Math.max(minimum, Math.ceil((accepted * waitMs) / elapsedMs))), nowMs);
    this.#host.onOverload(elapsedMs);
  }

  #resetIfDue(nowMs: number, elapsedMs: number, accepted: number): void {
    const { minimum, waitMs, slowBurstMs } = backlogLimits;
    const isOverloaded = nowMs - this.#resetMs < slowBurstMs;
    // A stall of the process is not an overload.
    const isDue = isOverloaded ? elapsedMs >= waitMs : elapsedMs >= slowBurstMs && accepted >= minimum;
    if (!isDue) return;
    this.#window = { startMs: nowMs, accepted: 0 };
    this.#resetMs = nowMs;
    this.#set(backlogLimits.maximum, nowMs);
    this.#host.resetQueue?.();
    this.#host.onOverload(elapsedMs);
  }

  #set(backlog: number, nowMs: number): void {
    this.#changedMs = nowMs;
    if (backlog !== this.#backlog) this.#host.setBacklog(backlog);
    this.#backlog = backlog;
  }
}

/** Adapts the backlog of a listening server to its load. */
export function adaptBacklog(
  server: Server,
  onOverload?: BacklogHost['onOverload'],
  resetQueue?: () => void,
): void {
  let recovery: NodeJS.Timeout | undefined;
  const recover = (): void => {
    if (backlog.recover()) recovery?.refresh();
    else recovery = undefined;
  };
  const backlog = new AcceptBacklog({
    monotonicMs: () => performance.now(),
    setBacklog: (size) => listenAgain(server, size),
    resetQueue,
    onOverload(ms) {
      recovery ??= setTimeout(recover, backlogLimits.waitMs).unref();
      onOverload?.(ms);
    },
  });
  for (const event of ['connection', 'drop']) server.on(event, () => backlog.accepted());
}

/** A second listen(2) changes the backlog, and keeps the queued connections. Node.js allows it only on the server's handle. */
function listenAgain(server: Server, backlog: number): void {
  const handle: unknown = Reflect.get(server, '_handle');
  const isHandle = typeof handle === 'object' && handle !== null && 'listen' in handle;
  if (isHandle && typeof handle.listen === 'function') Reflect.apply(handle.listen, handle, [backlog]);
}
