import { performance } from 'node:perf_hooks';
import { toError } from '../../../errors/flotilla-error.ts';
import type { SettlementAction } from '../../../proto/consume/requests.ts';
import { callOptions, leaseTime, nackOptions } from '../../arguments/rules.ts';
import { expect } from '../../arguments/expect.ts';
import type { CallOptions } from '../../options.ts';
import type { MessageFields } from '../../wire/message-fields.ts';
import type { Delivery } from '../consumer.ts';
import type { Lot, Place } from './lot.ts';

/** What is to become of a message. */
export interface Change {
  readonly action: SettlementAction;
  readonly durationMs: number;
}

/** Settles messages and tells the caller. */
export interface Desk {
  /** @throws FlotillaError if the message is not held any more, or the cluster does not answer in time */
  settle(message: HeldMessage, change: Change, options: CallOptions): Promise<void>;
}

/** What the codec made of a body. */
type Decoded<Out> = { readonly value: Out } | { readonly error: Error };

/** A message of a lot that was taken for a handler or a caller. */
export class HeldMessage<out Out = unknown> implements Delivery<Out> {
  readonly lot: Lot;
  readonly index: number;
  readonly topic: string;
  attempt: number;
  readonly messageGroup: string | undefined;
  readonly body: Buffer;
  readonly #fields: MessageFields;
  readonly #decoded: Decoded<Out>;
  readonly #desk: Desk;
  #abort: AbortController | undefined;
  #lostFor: Error | undefined;
  /**
   * `settling`: an order is on its way. `waiting`: for its next attempt here. `over`: it was settled, or others may have the
   * message.
   */
  state: 'held' | 'settling' | 'waiting' | 'over' = 'held';
  /** Called when others may have the message, though it was not settled. */
  onLost: (() => void) | undefined;
  /** Replaced the handle that follows from the lot. */
  #handle: string | undefined;
  /** When the lease ends, ms of `performance.now()`. */
  untilMs: number;
  /** When it came, or its last attempt here began. */
  sinceMs: number;
  /** While the lease is being renewed its handle may change: what waits for that. */
  renewal: (() => void)[] | undefined;

  /** It is not given back to the cluster when it fails, but handled again here: the order of its message group needs that. */
  retriesHere = false;
  /** When to handle it again. */
  retryMs: number | undefined;
  /** The handler has ended: nobody will settle the message any more. */
  isLeft = false;

  constructor(
    place: { readonly lot: Lot; readonly index: number; readonly topic: string; readonly desk: Desk },
    fields: MessageFields,
    decode: (body: Buffer) => Out,
  ) {
    const { lot, index, topic, desk } = place;
    this.lot = lot;
    this.index = index;
    this.topic = topic;
    this.#desk = desk;
    this.attempt = lot.run.attempt;
    this.#handle = lot.handle(index);
    this.untilMs = lot.untilMs;
    this.sinceMs = lot.sinceMs;
    this.#fields = fields;
    this.messageGroup = fields.messageGroup;
    const content = decoded(decode, fields);
    this.body = content.body;
    this.#decoded = content;
  }

  /** Why the codec could not read it; undefined: it could. */
  get fault(): Error | undefined {
    return 'error' in this.#decoded ? this.#decoded.error : undefined;
  }

  /** @throws the error of the codec */
  get value(): Out {
    if ('error' in this.#decoded) throw this.#decoded.error;
    return this.#decoded.value;
  }

  get queueId(): number {
    return this.lot.run.queueId;
  }

  get offset(): number {
    return this.lot.run.queueOffset + this.index;
  }

  get id(): string {
    return this.lot.packed(this.index)?.id ?? this.#fields.details.id;
  }

  get tag(): string | undefined {
    return this.#fields.details.tag;
  }

  get keys(): readonly string[] {
    return this.#fields.details.keys;
  }

  get priority(): number | undefined {
    return this.#fields.details.priority;
  }

  get traceContext(): string | undefined {
    return this.#fields.details.traceContext;
  }

  get bornAt(): Date {
    return new Date(this.lot.packed(this.index)?.bornMs ?? this.#fields.details.bornMs);
  }

  get properties(): Readonly<Record<string, string>> {
    return this.#fields.properties();
  }

  get place(): Place {
    if (this.#handle !== undefined) return { handle: this.#handle, first: 0, count: 1 };
    return { handle: this.lot.run.handle, first: this.index, count: 1 };
  }

  /** Its place follows from that of the lot. */
  get isInPlace(): boolean {
    return this.#handle === undefined;
  }

  get signal(): AbortSignal {
    this.#abort ??= new AbortController();
    if (this.#lostFor !== undefined) this.#abort.abort(this.#lostFor);
    return this.#abort.signal;
  }

  async ack(options: CallOptions = {}): Promise<void> {
    expect('options', options, callOptions);
    await this.#desk.settle(this, { action: 'acknowledge', durationMs: 0 }, options);
  }

  async nack(options: CallOptions & { readonly delayMs?: number | undefined } = {}): Promise<void> {
    expect('options', options, nackOptions);
    const durationMs = Math.ceil(options.delayMs ?? this.lot.run.retryDelayMs);
    if (this.retriesHere && this.state === 'held') {
      this.state = 'settling';
      this.retryMs = durationMs;
    } else await this.#desk.settle(this, { action: 'giveBack', durationMs }, options);
  }

  async extend(ms: number, options: CallOptions = {}): Promise<void> {
    expect('ms', ms, leaseTime);
    expect('options', options, callOptions);
    await this.#desk.settle(this, { action: 'extend', durationMs: Math.ceil(ms) }, options);
  }

  async reject(options: CallOptions = {}): Promise<void> {
    expect('options', options, callOptions);
    await this.#desk.settle(this, { action: 'reject', durationMs: 0 }, options);
  }

  /** The next attempt begins. */
  again(): void {
    this.state = 'held';
    this.sinceMs = performance.now();
    this.retryMs = undefined;
    this.attempt += 1;
  }

  /** Calls back when no renewal is under way. */
  whenNamed(then: () => void): void {
    if (this.renewal === undefined) then();
    else this.renewal.push(then);
  }

  renewed(handle: string, untilMs: number): void {
    this.#handle = handle;
    this.untilMs = untilMs;
  }

  /** Others may get it from now on. */
  lose(reason: Error): void {
    if (this.state === 'over') return;
    this.state = 'over';
    this.abort(reason);
    this.onLost?.();
  }

  abort(reason: Error): void {
    this.#lostFor ??= reason;
    this.#abort?.abort(this.#lostFor);
  }
}

function decoded<Out>(
  decode: (body: Buffer) => Out,
  fields: MessageFields,
): Decoded<Out> & { readonly body: Buffer } {
  let body = fields.rawBody;
  try {
    body = fields.body();
    return { body, value: decode(body) };
  } catch (error) {
    return { body, error: toError(error) };
  }
}
