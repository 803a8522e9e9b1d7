import { performance } from 'node:perf_hooks';
import { clearInterval, setImmediate, setInterval } from 'node:timers';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import { DecodeError } from '../../../proto/bytes.ts';
import type { Credit } from '../../../proto/consume/requests.ts';
import type { ConsumeResponse, DeliveredRun } from '../../../proto/consume/responses.ts';
import type { Codec } from '../../messages/topic.ts';
import { MessageFields } from '../../wire/message-fields.ts';
import { CallerDesk } from './desk.ts';
import { HeldMessage } from './held-message.ts';
import { Inbox } from './inbox.ts';
import { Leases, renewedLeaseMs } from './leases.ts';
import { Lot } from './lot.ts';
import { Settler, type Order } from './settler.ts';
import { Supply, type SupplyOptions } from './supply.ts';
import { Window } from './window.ts';
import { within } from '../../wire/within.ts';

export interface StockOptions<Out> extends SupplyOptions {
  readonly topic: string;
  readonly decode: Codec<never, Out>['decode'];
  readonly concurrency: number;
  readonly prefetch: number | undefined;
  /** 0: leases are renewed. */
  readonly leaseMs: number;
  /** The user may hold any number of messages: they do not hold back the next ones. */
  readonly isUnbounded: boolean;
}

export interface StockUser {
  /** There may be something to take. */
  onReady(): void;
  /** Nothing will ever come. */
  onFatal(error: Error): void;
}

const tickMs = 500;
/** Nothing is taken while so many messages wait to be settled in the cluster. */
const unsettledMax = 32_768;
const stopMaxMs = 1000;
const noCredit = { messages: 0, bytes: 0 } as const;

/** The messages that this process holds for one consumer: gets them, keeps their leases and settles them. */
export class Stock<Out> {
  readonly #options: StockOptions<Out>;
  readonly #user: StockUser;
  readonly #window: Window;
  readonly #inbox = new Inbox();
  readonly #settler: Settler;
  readonly #leases: Leases;
  readonly #supply: Supply;
  readonly #timer: NodeJS.Timeout;
  /** Taken, and neither settled nor lost. */
  readonly #held = new Set<HeldMessage>();
  readonly desk: CallerDesk;
  #isStopping = false;
  #onStopped: (() => void) | undefined;
  #isPlanned = false;

  constructor(options: StockOptions<Out>, user: StockUser) {
    this.#options = options;
    this.#user = user;
    this.#window = new Window(options.concurrency, options.prefetch);
    this.#settler = new Settler(options.hooks);
    this.desk = new CallerDesk(
      this.#settler,
      () => this.#plan(),
      (message) => this.#held.delete(message),
    );
    this.#leases = new Leases(options.leaseMs, (order) => this.#order(order));
    this.#supply = new Supply(options, {
      onOpen: () => this.#onOpen(),
      onResponse: (response) => this.#onResponse(response),
      onBroken: () => {
        this.#window.broken();
        this.#settler.broken();
        this.#onStopped?.();
      },
      onFatal: (error) => user.onFatal(error),
    });
    this.#timer = setInterval(() => this.#tick(), tickMs);
  }

  /** The next message; undefined: there is none now. */
  take(): HeldMessage<Out> | undefined {
    if (this.#settler.open >= unsettledMax) return undefined;
    for (;;) {
      const lot = this.#inbox.first();
      if (lot === undefined) return undefined;
      const index = lot.next;
      lot.next += 1;
      this.#window.taken(1, lot.next === lot.count ? lot.bytes : 0);
      if (lot.untilMs <= performance.now() || lot.handle(index) === '') continue;
      const message = this.#read(lot, index);
      this.#held.add(message);
      this.#plan();
      return message;
    }
  }

  /** Takes in what was received on request. */
  add(runs: readonly DeliveredRun[]): void {
    for (const run of runs) this.#receive(run);
  }

  /** Does not tell the caller: the hook `lost` hears of a failure. */
  acknowledge(message: HeldMessage): void {
    this.#held.delete(message);
    message.state = 'over';
    if (message.renewal === undefined) this.#settler.acknowledge(message);
    else message.renewal.push(() => this.#settler.acknowledge(message));
    this.#plan();
  }

  /** Does not tell the caller: if it fails, the message comes back when its lease ends. */
  giveBack(message: HeldMessage, delayMs: number): void {
    if (message.state === 'waiting') message.state = 'held';
    const timeoutMs = message.untilMs - performance.now();
    this.desk
      .settle(message, { action: 'giveBack', durationMs: delayMs }, { timeoutMs })
      .catch(() => undefined);
  }

  /** Gets no more messages, and gives back those that nobody has taken. */
  async stop(): Promise<void> {
    if (this.#isStopping) return;
    this.#isStopping = true;
    for (const lot of this.#inbox.lots()) this.#returnLot(lot);
    if (!this.#supply.isOpen) return;
    const stopped = new Promise<void>((resolve) => (this.#onStopped = resolve));
    this.#supply.send({ credit: noCredit, settlements: [], stop: true });
    await within(stopMaxMs, stopped);
  }

  /** Gives back what is still held. Waits so long at most until the cluster knows what became of the messages. */
  async close(settleMs: number): Promise<void> {
    const reason = new FlotillaError('CLOSED', 'the consumer was closed');
    for (const message of this.#held) {
      if (message.state === 'held') this.giveBack(message, 0);
      message.abort(reason);
    }
    this.#flush();
    await within(settleMs, this.#settler.idle());
    clearInterval(this.#timer);
    this.#supply.close();
    for (const message of this.#held) message.lose(reason);
    this.#held.clear();
    this.#settler.close();
  }

  #onOpen(): Credit {
    this.#plan();
    return this.#grant() ?? noCredit;
  }

  #onResponse({ deliveries, settled, stopped }: ConsumeResponse): void {
    const isAwaited = this.#window.isEmpty && this.#held.size < this.#options.concurrency;
    for (const run of deliveries) this.#receive(run, isAwaited);
    if (settled.length > 0) this.#settler.answered(settled);
    if (stopped === true) this.#onStopped?.();
    this.#user.onReady();
    this.#plan();
  }

  #receive(run: DeliveredRun, isAwaited = false): void {
    const { leaseMs } = this.#options;
    const lot = new Lot(run, leaseMs === 0 ? renewedLeaseMs : leaseMs);
    this.#window.arrived(lot.count, lot.bytes, isAwaited);
    if (this.#isStopping) this.#returnLot(lot);
    else this.#inbox.add(lot);
  }

  #read(lot: Lot, index: number): HeldMessage<Out> {
    const { topic, decode } = this.#options;
    const place = { lot, index, topic, desk: this.desk };
    try {
      return new HeldMessage(place, lot.fields(index), decode);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      return new HeldMessage(place, new MessageFields(Buffer.alloc(0)), () => {
        throw error;
      });
    }
  }

  #returnLot(lot: Lot): void {
    for (const { run } of lot.places())
      this.#order({
        ...run,
        action: 'giveBack',
        durationMs: 0,
        untilMs: lot.untilMs,
        onOutcome: () => undefined,
      });
    lot.next = lot.count;
  }

  #order(order: Order): void {
    this.#settler.add(order);
    this.#plan();
  }

  #tick(): void {
    this.#settler.tick(performance.now());
    this.#leases.tick(this.#held, this.#inbox.lots());
    for (const message of this.#held) if (message.state === 'over') this.#held.delete(message);
    this.#user.onReady();
    this.#flush();
  }

  /** What happens in one turn of the event loop leaves together. */
  #plan(): void {
    if (this.#isPlanned) return;
    this.#isPlanned = true;
    setImmediate(() => {
      this.#isPlanned = false;
      this.#flush();
    });
  }

  #grant(): Credit | undefined {
    if (this.#options.isByCalls || this.#isStopping) return undefined;
    return this.#window.grant(this.#options.isUnbounded ? 0 : this.#held.size, performance.now());
  }

  #flush(): void {
    if (!this.#supply.isOpen) return;
    const settlements = this.#settler.take(performance.now());
    const credit = this.#grant();
    if (settlements.length > 0 || credit !== undefined)
      this.#supply.send({ credit: credit ?? noCredit, settlements });
  }
}
