import { inspect } from 'node:util';
import type { MessageFields } from '../../model/message/decode-message.ts';
import type { Message } from '../messages/message.ts';
import type { MessageRun } from '../wire/message-run.ts';
import { readMessage } from './read-message.ts';
import type { BatchMessage } from './reader.ts';

/** What the messages of one run share. */
export interface Origin<out Out> {
  readonly topic: string;
  readonly run: MessageRun;
  readonly decode: (body: Buffer) => Out;
}

const undecoded = Symbol('undecoded');

/** A message that decodes its fields only if the application reads them. */
export class LazyMessage<out Out> implements BatchMessage<Out> {
  readonly body: Buffer;
  #origin: Origin<Out>;
  readonly #index: number;
  #parsed: MessageFields | undefined;
  #value: Out | typeof undecoded = undecoded;

  /** Decodes the values one at a time. If the codec fails for a message, accessing that message's `value` throws the error. */
  static async decodeAll<Out>(
    messages: LazyMessage<Out>[],
    decode: (body: Buffer) => Out | Promise<Out>,
  ): Promise<LazyMessage<Out>[]> {
    for (const message of messages)
      try {
        const value = decode(message.body);
        message.#value = value instanceof Promise ? await value : value;
      } catch (error) {
        const fail = (): never => {
          throw error;
        };
        message.#origin = { ...message.#origin, decode: fail };
      }
    return messages;
  }

  /** @param parsed may be undefined for a packed message */
  constructor(origin: Origin<Out>, index: number, body: Buffer, parsed: MessageFields | undefined) {
    this.body = body;
    this.#origin = origin;
    this.#index = index;
    this.#parsed = parsed;
  }

  get #fields(): MessageFields {
    return (this.#parsed ??= this.#origin.run.fields(this.#index));
  }
  get topic(): string {
    return this.#origin.topic;
  }
  get id(): string {
    return this.#origin.run.idOf(this.#index, this.#parsed);
  }
  get value(): Out {
    const value = this.#value === undecoded ? this.#origin.decode(this.body) : this.#value;
    this.#value = value;
    return value;
  }
  get tag(): string | undefined {
    return this.#fields.tag;
  }
  get keys(): readonly string[] {
    return this.#fields.keys;
  }
  get properties(): Readonly<Record<string, string>> {
    return this.#fields.properties;
  }
  get messageGroup(): string | undefined {
    return this.#fields.messageGroup;
  }
  get priority(): number | undefined {
    return this.#fields.priority;
  }
  get traceContext(): string | undefined {
    return this.#fields.traceContext;
  }
  get bornAt(): Date {
    return this.#origin.run.bornAtOf(this.#parsed);
  }
  get queueId(): number {
    return this.#origin.run.run.queueId;
  }
  get offset(): number {
    return this.#origin.run.run.queueOffset + this.#index;
  }

  toJSON(): Message<Out> {
    const place = { deliveryBatch: this.#origin.run, index: this.#index, fields: this.#fields };
    return readMessage(this.topic, place, this.body, () => this.value);
  }

  [inspect.custom](): Message<Out> {
    return this.toJSON();
  }
}
