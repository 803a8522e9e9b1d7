import type { MessageFields } from '../../model/message/decode-message.ts';
import type { MessageRun } from '../wire/message-run.ts';
import type { Message } from './message.ts';

/** One received message: the batch in which it arrived, its index in that batch, and its parsed fields. */
export interface MessagePlace {
  readonly deliveryBatch: MessageRun;
  readonly index: number;
  /** May be undefined for a packed message that has only a body. */
  readonly fields: MessageFields | undefined;
}

/**
 * A received message that stores all of its fields as own properties instead of getters, so that `console.log`, object spread and
 * `JSON.stringify` include them.
 */
export class PlainMessage<out Out> implements Message<Out> {
  declare readonly topic: string;
  declare readonly id: string;
  declare readonly value: Out;
  declare readonly tag: string | undefined;
  declare readonly keys: readonly string[];
  declare readonly properties: Readonly<Record<string, string>>;
  declare readonly messageGroup: string | undefined;
  declare readonly priority: number | undefined;
  declare readonly traceContext: string | undefined;
  declare readonly bornAt: Date;
  declare readonly queueId: number;
  declare readonly offset: number;
  declare readonly body: Buffer;

  constructor(topic: string, { deliveryBatch, index, fields }: MessagePlace, body: Buffer, value: Out) {
    this.topic = topic;
    this.id = deliveryBatch.idOf(index, fields);
    this.value = value;
    this.tag = fields?.tag;
    this.keys = fields?.keys ?? [];
    this.properties = fields?.properties ?? {};
    this.messageGroup = fields?.messageGroup;
    this.priority = fields?.priority;
    this.traceContext = fields?.traceContext;
    this.bornAt = deliveryBatch.bornAtOf(fields);
    this.queueId = deliveryBatch.run.queueId;
    this.offset = deliveryBatch.run.queueOffset + index;
    this.body = body;
  }
}
