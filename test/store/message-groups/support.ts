import { ok } from 'node:assert';
import { randomUUID } from 'node:crypto';
import { readStored } from '../../../src/fronts/destinations/stored/decode.ts';
import { prepareEncoded } from '../../../src/gateway/validate/prepare-encoded.ts';
import { placeholderGroup } from '../../../src/model/message/jms-group.ts';
import { RecordEncoder } from '../../../src/model/message/record-encoder.ts';
import { laterHandle } from '../../../src/proto/consume/method.ts';
import type { Delivery, ReceiveRequest, SendRequest } from '../../../src/store/api.ts';
import { hostedPrefix } from '../../../src/store/consumers/lease-limits.ts';
import { keys } from '../selectors/support.ts';
import { receiveRequest, type World } from '../support.ts';

export interface Held {
  readonly text: string;
  readonly handle: string;
}

/** The letters of a message's text name its group: `a1` belongs to the group `a`, and `1` to none. */
export function groupOf(text: string): string | undefined {
  return /^[a-z]+/.exec(text)?.[0];
}

export function sendOf(world: World, text: string, properties: Record<string, string> = {}): SendRequest {
  const isFifo = world.store.state.topics.get(keys.topic)?.config.type === 'FIFO';
  const group = isFifo ? { messageGroup: groupOf(text) ?? placeholderGroup() } : { jmsGroup: groupOf(text) };
  const encoder = new RecordEncoder(keys.topic);
  encoder.add({ body: Buffer.from(text), properties: { text, ...properties }, ...group }, Buffer.alloc(0));
  const [encoded] = encoder.take();
  ok(encoded);
  return prepareEncoded(encoded, world.nowMs);
}

export function requestOf(consumer: string, change: Partial<ReceiveRequest> = {}): ReceiveRequest {
  const clientId = hostedPrefix + consumer;
  const lease = { clientId, attemptId: randomUUID(), autoRenew: true, invisibleMs: 60_000 };
  return receiveRequest({ batchSize: 1000, runBytes: 1 << 20, isDrain: true, ...lease, ...change });
}

export function heldOf(deliveries: readonly Delivery[]): Held[] {
  return deliveries.flatMap(({ record, handle }) =>
    readStored(record).map((stored, index) => ({
      text: stored.toMessage().body.toString(),
      handle: laterHandle(handle, index),
    })),
  );
}
