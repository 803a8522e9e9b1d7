import { jmsExpiryOf } from '../../../model/jms.ts';
import { MessageFields } from '../../../model/message/decode-message.ts';
import { decodeEnvelope, type Envelope } from '../../../model/message/jms-envelope.ts';
import { messageView } from '../../../model/message/message-record.ts';
import { isPack } from '../../../model/message/pack/layout.ts';
import { PackReader } from '../../../model/message/pack/pack-reader.ts';
import type { Message } from '../contracts.ts';
import { isPlaceholderGroup } from '../../../model/message/jms-group.ts';

const isGroupId = ([name]: readonly [string, string]): boolean => name === 'JMSXGroupID';

/** A message that was read from the log. It may come from a client of any protocol. */
export class StoredMessage {
  readonly id: string;
  readonly bornMs: number;
  /** Its user properties are the ones that selectors see. */
  readonly fields: MessageFields;
  readonly encoded: Buffer;
  readonly envelope: Envelope | undefined;
  readonly #expiresAtMs: number | undefined;

  /** @param bornMs required for a message in a pack, whose encoding omits the time */
  constructor(id: string, encoded: Buffer, bornMs?: number) {
    this.id = id;
    this.fields = new MessageFields(encoded);
    this.bornMs = bornMs ?? this.fields.bornMs;
    this.encoded = encoded;
    const { jms } = this.fields;
    this.envelope = jms === undefined ? undefined : decodeEnvelope(jms);
    this.#expiresAtMs = jmsExpiryOf(this.fields);
  }

  get bytes(): number {
    return this.encoded.length;
  }

  get messageGroup(): string | undefined {
    const { properties, messageGroup } = this.fields;
    return (
      properties['JMSXGroupID'] ??
      this.envelope?.overflow.find(isGroupId)?.[1] ??
      (isPlaceholderGroup(messageGroup ?? '') ? undefined : messageGroup)
    );
  }

  isExpired(nowMs: number): boolean {
    return this.#expiresAtMs !== undefined && this.#expiresAtMs <= nowMs;
  }

  /** Returns a copy that does not keep the other messages of its read in memory. */
  copy(): StoredMessage {
    return new StoredMessage(this.id, Buffer.from(this.encoded), this.bornMs);
  }

  /** Decompresses the body if necessary. A body that cannot be decompressed is delivered as it was stored. */
  toMessage(): Message {
    const { fields } = this;
    return {
      body: fields.readableBody().body,
      properties: this.#properties(),
      amqp: this.envelope?.amqp,
      messageGroup: this.messageGroup,
      deliverAtMs: this.envelope?.deliverAtMs,
      expiresAtMs: this.#expiresAtMs,
    };
  }

  /** The tag and the first key of another protocol's message become the headers from which a send derives them. */
  #properties(): Message['properties'] {
    const { properties, tag, keys } = this.fields;
    const overflow = this.envelope?.overflow;
    if (overflow !== undefined)
      return overflow.length === 0 ? properties : { ...Object.fromEntries(overflow), ...properties };
    const headers: Record<string, string> = {};
    if (tag !== undefined) headers['JMSType'] = tag;
    if (keys[0] !== undefined) headers['JMSCorrelationID'] = keys[0];
    return Object.assign(headers, properties);
  }
}

/** Decodes a pack or concatenated message records. The messages share memory with `records`. */
export function readStored(records: Buffer): StoredMessage[] {
  const messages: StoredMessage[] = [];
  if (isPack(records)) {
    const pack = new PackReader(records);
    for (let index = 0; index < pack.count; index += 1)
      messages.push(new StoredMessage(pack.messageId(index), pack.message(index), pack.bornMs));
  } else
    for (let at = 0; at < records.length; at += messageView.bytes(records, at))
      messages.push(new StoredMessage(messageView.messageId(records, at), messageView.message(records, at)));
  return messages;
}
