import type { MqttClientEvent } from '../sessions/client-events.ts';
import type { StoredMqttMessage } from './message.ts';
import { parseShared } from './names.ts';

const noProperties = Buffer.alloc(0);

/**
 * Whether a subscription receives client events. A shared subscription has only one source, so it does so only if its filter
 * cannot match a stored message.
 */
export function receivesEvents(filter: string): boolean {
  return (
    parseShared(filter)?.filter.startsWith('$SYS/brokers/') ?? /^\$SYS\/(?:#|\+\/|brokers\/)/.test(filter)
  );
}

/** Returns the message for a connect or disconnect. */
export function eventMessage({
  clientId,
  user,
  broker,
  address,
  reason,
  detail,
  atMs,
}: MqttClientEvent): StoredMqttMessage {
  const level = clientId.replaceAll(/[/+#%]/g, encodeURIComponent);
  const fields = {
    clientid: clientId,
    username: user,
    ipaddress: address.replace(/:\d+$/, ''),
    ts: atMs,
    ...(reason !== '' && { reason, detail }),
  };
  return {
    name: `$SYS/brokers/${broker}/clients/${level}/${reason === '' ? 'connected' : 'disconnected'}`,
    payload: Buffer.from(JSON.stringify(fields)),
    qos: 0,
    retain: false,
    properties: noProperties,
    expirySeconds: undefined,
    sender: '',
    offset: 0,
    storedMs: atMs,
  };
}
