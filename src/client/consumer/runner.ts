import { clearTimeout, setTimeout } from 'node:timers';
import type { Delivery } from './consumer.ts';
import type { HeldMessage } from './stock/held-message.ts';
import { MessageGroups } from './message-groups.ts';
import type { Stock } from './stock/stock.ts';

export interface RunnerOptions<Out> {
  readonly stock: Pick<Stock<Out>, 'acknowledge' | 'giveBack'>;
  readonly take: () => HeldMessage<Out> | undefined;
  readonly concurrency: number;
  readonly handler: (message: Delivery<Out>) => unknown;
  /** Hears why a message was not handled. */
  readonly failed: (message: HeldMessage<Out>, error: unknown) => void;
}

/** Calls a handler with the messages of a stock. */
export class Runner<Out> {
  readonly #options: RunnerOptions<Out>;
  readonly #groups = new MessageGroups<Out>();
  /** They go before all others. */
  readonly #next: HeldMessage<Out>[] = [];
  /** Messages of message groups that failed: nothing behind them may go, so they are not given back. */
  readonly #retries = new Map<HeldMessage<Out>, NodeJS.Timeout>();
  #active = 0;
  #isPumping = false;
  #isStopped = false;
  #onIdle: (() => void) | undefined;

  constructor(options: RunnerOptions<Out>) {
    this.#options = options;
  }

  /** Starts as many handlers as may run. */
  pump(): void {
    // A handler that returns at once comes back here.
    if (this.#isPumping) return;
    this.#isPumping = true;
    while (!this.#isStopped && this.#active < this.#options.concurrency) {
      const message = this.#next.shift() ?? this.#take();
      if (message === undefined) break;
      this.#start(message);
    }
    this.#isPumping = false;
  }

  /** Starts no more handlers. Resolves when the last one has ended. */
  stop(): Promise<void> {
    this.#isStopped = true;
    for (const timer of this.#retries.values()) clearTimeout(timer);
    const waiting = [...this.#retries.keys(), ...this.#next, ...this.#groups.waiting()];
    this.#giveBack(waiting);
    return new Promise((resolve) => {
      this.#onIdle = resolve;
      if (this.#active === 0) resolve();
    });
  }

  #take(): HeldMessage<Out> | undefined {
    for (;;) {
      const message = this.#options.take();
      if (message === undefined) return undefined;
      const turn = this.#groups.enter(message);
      if (turn === 'isLate') this.#giveBack([message]);
      else if (message.messageGroup !== undefined) message.onLost = () => this.#lost(message);
      if (turn === 'goes') return message;
    }
  }

  /** Nothing behind it may be handled before it comes again: at this consumer or another one. */
  #lost(message: HeldMessage<Out>): void {
    clearTimeout(this.#retries.get(message));
    this.#retries.delete(message);
    const at = this.#next.indexOf(message);
    if (at >= 0) this.#next.splice(at, 1);
    const { late, next } = this.#groups.lose(message);
    this.#giveBack(late);
    this.#goOn(next);
  }

  #giveBack(messages: readonly HeldMessage<Out>[]): void {
    for (const message of messages) this.#options.stock.giveBack(message, 0);
  }

  #start(message: HeldMessage<Out>): void {
    this.#active += 1;
    message.retriesHere = message.messageGroup !== undefined;
    if (message.fault !== undefined) {
      this.#fail(message, message.fault);
      return;
    }
    let result: unknown;
    try {
      result = this.#options.handler(message);
    } catch (error) {
      this.#fail(message, error);
      return;
    }
    if (isThenable(result))
      Promise.resolve(result).then(
        () => this.#end(message, true),
        (error: unknown) => this.#fail(message, error),
      );
    else this.#end(message, true);
  }

  #fail(message: HeldMessage<Out>, error: unknown): void {
    this.#options.failed(message, error);
    this.#end(message, false);
  }

  #end(message: HeldMessage<Out>, isDone: boolean): void {
    this.#active -= 1;
    const { retryDelayMs } = message.lot.run;
    if (message.state === 'over') this.#leave(message);
    else if (message.retryMs !== undefined) this.#retry(message, message.retryMs);
    else if (message.state !== 'held') this.#leave(message);
    else if (isDone) {
      this.#options.stock.acknowledge(message);
      this.#leave(message);
    } else if (message.retriesHere) this.#retry(message, retryDelayMs);
    else this.#options.stock.giveBack(message, retryDelayMs);
    if (this.#active === 0) this.#onIdle?.();
    this.pump();
  }

  #leave(message: HeldMessage<Out>): void {
    message.isLeft = true;
    this.#goOn(this.#groups.leave(message));
  }

  #goOn(next: HeldMessage<Out> | undefined): void {
    if (next === undefined) return;
    if (this.#isStopped) this.#giveBack([next]);
    else this.#next.push(next);
  }

  #retry(message: HeldMessage<Out>, delayMs: number): void {
    if (this.#isStopped) {
      message.again();
      this.#options.stock.giveBack(message, delayMs);
    } else if (message.attempt >= message.lot.run.maxAttempts) {
      message.again();
      message.reject().catch(() => undefined);
      this.#leave(message);
    } else {
      message.state = 'waiting';
      const timer = setTimeout(() => {
        this.#retries.delete(message);
        message.again();
        this.#next.push(message);
        this.pump();
      }, delayMs);
      this.#retries.set(message, timer);
    }
  }
}

function isThenable(value: unknown): boolean {
  return typeof value === 'object' && value !== null && 'then' in value && typeof value.then === 'function';
}
