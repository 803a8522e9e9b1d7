import { randomBytes } from 'node:crypto';
import { encodeMessage, typeOf, type OutgoingMessage } from './encode-message.ts';
import { packLimits, producerBytes } from './pack/layout.ts';
import { PackWriter, type PackedMessage } from './pack/pack-writer.ts';
import { encodeJmsGroup } from './jms-group.ts';

/** A pack, or a single encoded protobuf `Message`. */
export type EncodedMessages =
  { readonly pack: Buffer } | { readonly message: Buffer; readonly hasOwnId?: boolean };
export type MessageContent = PackedMessage &
  Pick<OutgoingMessage, 'messageGroup' | 'deliverAtMs' | 'priority'> & {
    /** The message group of a message that is not FIFO. */
    readonly jmsGroup?: string | undefined;
    /** Replaces the generated id, so that the leader detects a duplicate from any producer. */
    readonly id?: string;
  };

/** A larger message is stored on its own. A pack that is not yet full always has room for a message of this size. */
const packedBytesMax = packLimits.bytes / 2;
const numberMax = 0xffff_ffff - packLimits.messages;

/** Encodes a front's messages to one topic in order, in packs where possible, and gives each message a unique id. */
export class RecordEncoder {
  readonly #topic: string;
  #producer = randomBytes(producerBytes);
  #number = 0;
  #pack: PackWriter | undefined;
  #encoded: EncodedMessages[] = [];
  /** After a grouped message, the rest of the batch is not packed, because each pack in between would need its own request. */
  #hasGroups = false;

  constructor(topic: string) {
    this.#topic = topic;
  }

  /**
   * Copies the message into the current batch.
   * @param envelope an encoded protobuf field with what only the front's protocol can express
   */
  add(content: MessageContent, envelope: Buffer): void {
    this.#hasGroups ||= content.jmsGroup !== undefined;
    if (
      content.body.length + envelope.length > packedBytesMax ||
      this.#hasGroups ||
      content.id !== undefined ||
      typeOf(content) !== 'NORMAL'
    )
      return this.#addSingle(content, envelope);
    this.#pack ??= new PackWriter({
      topic: this.#topic,
      producer: this.#producer,
      firstNumber: this.#number,
      bornMs: Date.now(),
    });
    this.#pack.append(content, envelope);
    if (this.#pack.full) this.#finishPack();
  }

  /** Returns the messages that were added since the last call. */
  take(): EncodedMessages[] {
    this.#finishPack();
    const encoded = this.#encoded;
    this.#encoded = [];
    this.#hasGroups = false;
    return encoded;
  }

  #addSingle(content: MessageContent, envelope: Buffer): void {
    this.#finishPack();
    const id =
      `01${this.#producer.toString('hex')}${this.#number.toString(16).padStart(8, '0')}`.toUpperCase();
    const encoded = encodeMessage({ topic: this.#topic, id, bornMs: Date.now(), ...content });
    const group = content.jmsGroup === undefined ? [] : [encodeJmsGroup(content.jmsGroup)];
    this.#encoded.push({
      message: Buffer.concat([encoded, envelope, ...group]),
      hasOwnId: content.id !== undefined,
    });
    this.#advance(1);
  }

  #finishPack(): void {
    if (this.#pack === undefined) return;
    this.#encoded.push({ pack: this.#pack.finish() });
    this.#advance(this.#pack.count);
    this.#pack = undefined;
  }

  #advance(count: number): void {
    this.#number += count;
    if (this.#number <= numberMax) return;
    this.#producer = randomBytes(producerBytes);
    this.#number = 0;
  }
}
