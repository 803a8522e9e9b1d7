import { done, type Checked, type Refusal } from '../../../errors/outcome.ts';
import type { SessionStore } from '../../../gateway/api.ts';
import type { MqttMessage, PublishedMessage } from '../../../model/mqtt/message.ts';
import { MqttRecords } from '../../../model/mqtt/records.ts';
import type { StepSend } from '../../../model/sessions/requests.ts';
import type { Retention } from '../../../model/sessions/session.ts';

/** Converts MQTT messages to the sends of a step. */
export class SendEncoder {
  readonly #store: SessionStore;
  readonly #records: MqttRecords;

  constructor(store: SessionStore) {
    this.#store = store;
    this.#records = new MqttRecords(store.topic);
  }

  /** Refuses all messages if one of them is invalid. */
  encode(messages: readonly PublishedMessage[]): Checked<StepSend[]> {
    for (const message of messages) this.#records.add(message);
    const sends: StepSend[] = [];
    let first = 0;
    for (const encoded of this.#records.take()) {
      const prepared = this.#store.prepare(encoded);
      if (prepared.kind === 'refused') return prepared;
      const { topic, records, count } = prepared.value;
      const retain: (Retention & { index: number })[] = [];
      for (let index = 0; index < count; index += 1) {
        const message = messages[first + index];
        if (message?.retain === true) retain.push({ ...retentionOf(message), index });
      }
      sends.push({ topic, records, count, retain });
      first += count;
    }
    return done(sends);
  }

  /** Returns why this message cannot be stored, or undefined if it is valid. */
  check(message: PublishedMessage): Refusal | undefined {
    const outcome = this.encode([message]);
    return outcome.kind === 'refused' ? outcome : undefined;
  }
}

export function retentionOf({ name, payload, expirySeconds }: MqttMessage): Retention {
  const expiryMs = expirySeconds === undefined ? undefined : expirySeconds * 1000;
  return { name, isRemoval: payload.length === 0, expiryMs };
}

export function withSender(message: MqttMessage, sender: string): PublishedMessage {
  const { name, payload, qos, retain, properties, expirySeconds } = message;
  return { name, payload, qos, retain, properties, expirySeconds, sender };
}
