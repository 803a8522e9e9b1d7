import { randomUUID } from 'node:crypto';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { unavailableCodes } from '../../errors/codes.ts';
import { refused, type Outcome, type Refusal } from '../../errors/outcome.ts';
import type { ConsumeOpen } from '../../proto/consume/requests.ts';
import type { DeliveredRun } from '../../proto/consume/responses.ts';
import { closeOptions, receiveOptions } from '../arguments/rules.ts';
import { callback, expect } from '../arguments/expect.ts';
import type { Session } from '../connect/session.ts';
import { decoderOf, nameOf, type Of } from '../messages/topic.ts';
import { receiveMessages } from '../wire/consume/consume-calls.ts';
import { goodbyeRequest, messagingMethod, receiveMax } from '../wire/messaging-calls.ts';
import { Introduction } from '../wire/introduction.ts';
import { Port, type AttemptLimits } from '../wire/port.ts';
import { defaultTimeoutMs, repeat } from '../wire/repeat.ts';
import type { Consumer, ConsumerOptions, Delivery, ReceiveOptions } from './consumer.ts';
import { OneWay } from './one-way.ts';
import type { HeldMessage } from './stock/held-message.ts';
import { Runner } from './runner.ts';
import { renewedLeaseMs } from './stock/leases.ts';
import { Stock, type StockOptions, type StockUser } from './stock/stock.ts';
import { within } from '../wire/within.ts';
import { offAbort, onAbort } from '../wire/aborts.ts';

const defaultConcurrency = 16;
/** After the last handler: for the cluster to learn what became of the messages. */
const settleMs = 3000;
const goodbyeMs = 500;
/** Of one call. */
const waitMaxMs = 10_000;

/** One `run` or `for await`. */
interface Use {
  readonly stock: Pick<Stock<unknown>, 'stop' | 'close'>;
  /** Begins nothing new. Resolves when no code of the user works on a message. */
  readonly stop: () => Promise<void>;
  readonly onClosed: () => void;
  ending?: Promise<void>;
}

/** A consumer over `flotilla.v1.Consume`. */
export class GroupConsumer<Out> implements Consumer<Out> {
  readonly #topic: Of<Out>;
  readonly #options: ConsumerOptions;
  readonly #session: Session;
  readonly #port: Port;
  /** For `receive`. */
  readonly #introduction: Introduction;
  readonly #uses = new Set<Use>();
  readonly #way = new OneWay();
  #received: Stock<Out> | undefined;
  #closing: Promise<void> | undefined;
  /** Aborted when it is closed. */
  readonly #receiving = new AbortController();
  readonly #onClosed: () => void;
  readonly #onAbort = (): void => void this.close();

  constructor(session: Session, topic: Of<Out>, options: ConsumerOptions, onClosed: () => void) {
    this.#onClosed = onClosed;
    this.#topic = topic;
    this.#options = options;
    this.#session = session;
    const { addresses, identity, hooks } = session;
    this.#port = new Port({ addresses, identity: identity.ofConsumer(), hooks }, session.port.brokers);
    this.#introduction = new Introduction(this.#port, this.#opening());
    if (options.signal?.aborted === true) void this.close();
    else onAbort(options.signal, this.#onAbort);
  }

  async run(handler: (message: Delivery<Out>) => unknown): Promise<void> {
    expect('handler', handler, callback);
    if (this.#closing !== undefined) return this.#closing;
    this.#way.enter('run');
    try {
      await this.#run(handler);
    } finally {
      this.#way.leave();
    }
  }

  async #run(handler: (message: Delivery<Out>) => unknown): Promise<void> {
    const { concurrency = defaultConcurrency } = this.#options;
    let end: (error: Error | undefined) => void = () => undefined;
    const ended = new Promise<Error | undefined>((resolve) => (end = resolve));
    const stock = this.#stock(
      { isByCalls: false, isUnbounded: false },
      { onReady: () => runner.pump(), onFatal: end },
    );
    const take = (): HeldMessage<Out> | undefined => this.#take(stock, end);
    const failed = ({ topic, id: messageId, attempt }: HeldMessage<Out>, error: unknown): void =>
      this.#session.hooks.failed?.({ topic, messageId, attempt, error });
    const runner = new Runner({ stock, take, concurrency, handler, failed });
    const use = { stock, stop: () => runner.stop(), onClosed: () => end(undefined) };
    this.#uses.add(use);
    const error = await ended;
    await this.#end(use, defaultTimeoutMs);
    if (error !== undefined) throw error;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Delivery<Out>, void> {
    if (this.#closing !== undefined) return;
    this.#way.enter('for await');
    const loop: { error: Error | undefined; isOver: boolean } = { error: undefined, isOver: false };
    let wake = (): void => undefined;
    let leave = (): void => undefined;
    const left = new Promise<void>((resolve) => (leave = resolve));
    const fail = (error: Error): void => {
      loop.error ??= error;
      wake();
    };
    const end = (): void => {
      loop.isOver = true;
      wake();
    };
    const stock = this.#stock(
      { isByCalls: false, isUnbounded: true },
      { onReady: () => wake(), onFatal: fail },
    );
    const stop = (): Promise<void> => {
      end();
      return left;
    };
    const use = { stock, stop, onClosed: end };
    this.#uses.add(use);
    try {
      for (;;) {
        const message = this.#take(stock, fail);
        if (loop.error !== undefined) throw loop.error;
        if (loop.isOver) return;
        if (message === undefined) await new Promise<void>((resolve) => (wake = resolve));
        else if (message.fault !== undefined) stock.giveBack(message, message.lot.run.retryDelayMs);
        else yield message;
      }
    } finally {
      leave();
      this.#way.leave();
      await this.#end(use, 0);
    }
  }

  async receive(options: ReceiveOptions = {}): Promise<readonly Delivery<Out>[]> {
    expect('options', options, receiveOptions);
    this.#way.enter('receive');
    try {
      return await this.#receive(options);
    } finally {
      this.#way.leave();
    }
  }

  async #receive(options: ReceiveOptions): Promise<readonly Delivery<Out>[]> {
    const { max = receiveMax, waitMs = defaultTimeoutMs, signal, timeoutMs = defaultTimeoutMs } = options;
    const stock = this.#receiveStock();
    const { hooks, identity } = this.#session;
    const untilMs = Date.now() + waitMs;
    const attempt = async (limits: AttemptLimits): Promise<Outcome<readonly DeliveredRun[]>> => {
      const leftMs = Math.min(waitMaxMs, Math.max(0, Math.ceil(untilMs - Date.now())));
      const call = { batchSize: Math.min(receiveMax, max), waitMs: leftMs, attemptId };
      const receiving = { port: this.#port, open: this.#opening(), introduction: this.#introduction };
      const outcome = await receiveMessages(receiving, call, limits);
      if (outcome.kind === 'done') return outcome;
      if (outcome.kind === 'refused') {
        if (!unavailableCodes.has(outcome.code)) return outcome;
        // Another server may reach a leader.
        this.#port.turn(outcome.message);
        if (outcome.code !== 'UNREACHABLE') said = outcome;
      }
      // What a lost answer had comes again. What a server said tells more than that another one was not reached.
      return said ?? refused('UNREACHABLE', outcome.message);
    };
    let said: Refusal | undefined;
    let attemptId = randomUUID();
    for (;;) {
      const signals = [this.#receiving.signal, signal].filter((one) => one !== undefined);
      const times = {
        signal: AbortSignal.any(signals),
        timeoutMs: Math.max(0, untilMs - Date.now()) + timeoutMs,
      };
      const renew = (): Promise<boolean> => identity.renew();
      const runs = await repeat(attempt, times, { call: 'receive', hooks, renew });
      if (runs.length > 0) return this.#takeAll(stock, runs);
      if (Date.now() >= untilMs) return [];
      attemptId = randomUUID();
    }
  }

  /** Always ends: no answer of the cluster is waited for without a limit. */
  async close(options: { readonly drainMs?: number | undefined } = {}): Promise<void> {
    expect('options', options, closeOptions);
    this.#closing ??= this.#close(options.drainMs ?? defaultTimeoutMs);
    await this.#closing;
  }

  async #close(drainMs: number): Promise<void> {
    offAbort(this.#options.signal, this.#onAbort);
    this.#receiving.abort(new FlotillaError('CLOSED', 'the consumer is closed'));
    await Promise.all([...this.#uses].map((use) => this.#end(use, drainMs)));
    if (this.#port.hasConnected) await this.#sayGoodbye();
    this.#introduction[Symbol.dispose]();
    this.#port[Symbol.dispose]();
    this.#onClosed();
  }

  /** Without it, the cluster takes this consumer for connected a little longer. */
  async #sayGoodbye(): Promise<void> {
    const request = goodbyeRequest(this.#options.group);
    const limits = { untilMs: Date.now() + goodbyeMs };
    for (const _ of this.#session.addresses) {
      const { kind } = await this.#port.call(messagingMethod.goodbye, request, limits);
      if (kind === 'done' || Date.now() >= limits.untilMs) return;
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Keeps and settles what `receive` brings; nothing comes to it unasked. */
  #receiveStock(): Stock<Out> {
    if (this.#received !== undefined && this.#closing === undefined) return this.#received;
    const nothing = (): void => undefined;
    const stock = this.#stock({ isByCalls: true, isUnbounded: true }, { onReady: nothing, onFatal: nothing });
    this.#uses.add({ stock, stop: () => Promise.resolve(), onClosed: nothing });
    this.#received = stock;
    return stock;
  }

  #takeAll(stock: Stock<Out>, runs: readonly DeliveredRun[]): readonly Delivery<Out>[] {
    const messages: HeldMessage<Out>[] = [];
    let fault: Error | undefined;
    stock.add(runs);
    for (;;) {
      const message = this.#take(stock, (error) => (fault = error));
      if (message === undefined) break;
      if (message.fault === undefined) messages.push(message);
      else stock.giveBack(message, message.lot.run.retryDelayMs);
    }
    if (fault === undefined) return messages;
    for (const message of messages) stock.giveBack(message, 0);
    throw fault;
  }

  #opening(): ConsumeOpen {
    const { group, filter = '', leaseMs = renewedLeaseMs } = this.#options;
    const topic = nameOf(this.#topic);
    const [tags, sql] = typeof filter === 'string' ? [filter, ''] : ['', filter.sql];
    return { group, topic, tags, sql, leaseMs: Math.ceil(leaseMs) };
  }

  #stock(mode: Pick<StockOptions<Out>, 'isByCalls' | 'isUnbounded'>, user: StockUser): Stock<Out> {
    if (this.#closing !== undefined) throw new FlotillaError('CLOSED', 'the consumer is closed');
    const { concurrency = defaultConcurrency, prefetch, leaseMs = 0 } = this.#options;
    const { hooks, identity } = this.#session;
    const open = this.#opening();
    const base = { port: this.#port, hooks, renew: () => identity.renew(), open, topic: open.topic };
    const decode = decoderOf(this.#topic);
    return new Stock<Out>({ ...base, ...mode, decode, leaseMs, concurrency, prefetch }, user);
  }

  /** Deals with messages that the codec can not read; only those for a retry come through. */
  #take(stock: Stock<Out>, fail: (error: Error) => void): HeldMessage<Out> | undefined {
    const { unreadable = 'reject' } = this.#options;
    for (;;) {
      const message = stock.take();
      if (message?.fault === undefined || unreadable === 'retry') return message;
      if (unreadable === 'throw') {
        fail(message.fault);
        return undefined;
      }
      message.isLeft = true;
      message.reject().catch(() => undefined);
    }
  }

  async #end(use: Use, drainMs: number): Promise<void> {
    use.ending ??= (async () => {
      await Promise.all([use.stock.stop(), within(drainMs, use.stop())]);
      await use.stock.close(settleMs);
      this.#uses.delete(use);
      use.onClosed();
    })();
    await use.ending;
  }
}
