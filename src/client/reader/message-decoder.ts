import type { MessageFields } from '../../model/message/decode-message.ts';
import type { Message } from '../messages/message.ts';
import type { Decoder } from '../messages/topic.ts';
import type { MessageRun } from '../wire/message-run.ts';
import { LazyMessage, type Origin } from './lazy-message.ts';
import { readAsync, readMessage } from './read-message.ts';
import type { MessageSource } from './source.ts';

/**
 * Creates a reader's message objects. The results are promises if the codec is asynchronous. A message whose body cannot be
 * decompressed is reported to the `failed` hook and omitted.
 */
export class MessageDecoder<Out> {
  readonly #source: Pick<MessageSource, 'topic' | 'hooks'>;
  readonly #codec: Decoder<Out>;

  constructor(source: Pick<MessageSource, 'topic' | 'hooks'>, codec: Decoder<Out>) {
    this.#source = source;
    this.#codec = codec;
  }

  message(run: MessageRun, index: number): Message<Out> | Promise<Message<Out>> | undefined {
    const lone = run.loneBody(index);
    const fields = lone === undefined ? run.fields(index) : undefined;
    const body = fields === undefined ? lone : this.#bodyOf(run, index, fields);
    if (body === undefined) return undefined;
    const place = { deliveryBatch: run, index, fields };
    const { sync, async } = this.#codec;
    return async === undefined
      ? readMessage(this.#source.topic, place, body, sync)
      : readAsync(this.#source.topic, place, body, async);
  }

  originOf(run: MessageRun): Origin<Out> {
    return { topic: this.#source.topic, run, decode: this.#codec.sync };
  }

  /** Creates a message for a batch. The caller must pass the batch to `prepare`. */
  lazy(origin: Origin<Out>, index: number): LazyMessage<Out> | undefined {
    const { run } = origin;
    const packed = run.packedBody(index);
    if (packed !== undefined) return new LazyMessage(origin, index, packed, undefined);
    const fields = run.fields(index);
    const body = this.#bodyOf(run, index, fields);
    return body && new LazyMessage(origin, index, body, fields);
  }

  /** Runs an asynchronous codec in advance, because the `value` getter cannot wait for it. */
  prepare(batch: LazyMessage<Out>[]): LazyMessage<Out>[] | Promise<LazyMessage<Out>[]> {
    const { async } = this.#codec;
    return async === undefined ? batch : LazyMessage.decodeAll(batch, async);
  }

  #bodyOf(run: MessageRun, index: number, fields: MessageFields): Buffer | undefined {
    try {
      return fields.body();
    } catch (error) {
      const { topic, hooks } = this.#source;
      hooks.failed?.({ topic, messageId: run.idOf(index, fields), attempt: 1, error });
      return undefined;
    }
  }
}
