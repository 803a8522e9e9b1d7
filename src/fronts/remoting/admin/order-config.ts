/**
 * Serves the key-value requests of `mqadmin updateTopic -o true`. In RocketMQ, a topic's order configuration keeps its queues in
 * the route while a broker is down. Flotilla's routes always do that, so the value is derived from the topic and never stored.
 */
import { classicTopicKey } from '../../../gateway/api.ts';
import { responseCodes } from '../../../proto/remoting/codes.ts';
import { requiredText } from '../../../proto/remoting/fields.ts';
import { adminLimits, type Call } from '../call.ts';
import { success, unwrap, type Response } from '../response.ts';
import { unsupported, unwrapUnless } from './requests.ts';

const orderNamespace = 'ORDER_TOPIC_CONFIG';

/** Serves GET_KV_CONFIG. */
export async function getKvConfig({ command: { fields }, caller }: Call): Promise<Response> {
  const notFound = { code: responseCodes.queryNotFound, remark: 'the key does not exist' };
  if (requiredText(fields, 'namespace') !== orderNamespace) return notFound;
  const topic = classicTopicKey(requiredText(fields, 'key'));
  const status = unwrapUnless(
    await caller.topics.describe(topic, true, adminLimits(caller.clock)),
    'TOPIC_NOT_FOUND',
  );
  if (status === undefined) return notFound;
  // The route may still have the previous number of queues.
  const { queues } = status.value.config;
  const parts = unwrap(await caller.classic.route(topic, adminLimits(caller.clock)));
  return { fields: { value: parts.map(({ group }) => `${group.name}:${queues}`).join(';') } };
}

/** Serves PUT_KV_CONFIG. It accepts only an order configuration that matches the topic's number of queues. */
export async function putKvConfig({ command: { fields }, caller }: Call): Promise<Response> {
  if (requiredText(fields, 'namespace') !== orderNamespace)
    throw unsupported("Flotilla's NameServers do not store key-value pairs");
  const key = requiredText(fields, 'key');
  const topic = classicTopicKey(key);
  const status =
    caller.authorize('admin', 'topic', topic) ??
    (await caller.topics.describe(topic, true, adminLimits(caller.clock)));
  const { queues } = unwrap(status).value.config;
  const entries = requiredText(fields, 'value').split(';');
  if (entries.every((entry) => entry === '' || entry.endsWith(`:${queues}`))) return success;
  throw unsupported(
    `topic ${key} has ${queues} queues per broker group, and its order configuration cannot differ; use updateTopic to add queues`,
  );
}

/** Serves DELETE_KV_CONFIG. No key is stored, so there is nothing to delete. */
export function deleteKvConfig(): Response {
  return success;
}
