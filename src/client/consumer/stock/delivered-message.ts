import { callOptions, leaseTime, nackOptions, rejectOptions } from '../../arguments/rules.ts';
import { expect } from '../../arguments/expect.ts';
import { PlainMessage } from '../../messages/plain-message.ts';
import type { Delivery } from '../consumer.ts';
import type { HeldMessage } from './held-message.ts';

/** What a handler gets: plain data, and functions that also work when they are destructured. */
export class DeliveredMessage<out Out> extends PlainMessage<Out> implements Delivery<Out> {
  readonly attempt: number;
  readonly #held: HeldMessage;

  constructor(held: HeldMessage, body: Buffer, value: Out) {
    super(held.stock.topic, held, body, value);
    this.attempt = held.attempt;
    this.#held = held;
  }

  get signal(): AbortSignal {
    return this.#held.signal;
  }

  ack: Delivery['ack'] = async (options = {}) => {
    expect('options', options, callOptions);
    await this.#held.stock.desk.settle(this.#held, { action: 'acknowledge', durationMs: 0 }, options);
  };

  nack: Delivery['nack'] = async (options = {}) => {
    expect('options', options, nackOptions);
    await this.#held.stock.desk.nack(this.#held, options);
  };

  extend: Delivery['extend'] = async (ms, options = {}) => {
    expect('ms', ms, leaseTime);
    expect('options', options, callOptions);
    await this.#held.stock.desk.extend(this.#held, Math.ceil(ms), options);
  };

  reject: Delivery['reject'] = async (options = {}) => {
    expect('options', options, rejectOptions);
    const change = { action: 'reject', durationMs: 0, error: options.reason } as const;
    await this.#held.stock.desk.settle(this.#held, change, options);
  };
}
