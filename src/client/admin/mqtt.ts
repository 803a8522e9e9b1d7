import { FlotillaError } from '../../errors/flotilla-error.ts';
import { defaultMqttTopic, sessionStates } from '../../model/mqtt/inspection.ts';
import type { MqttClientEvent, MqttLastEvents } from '../../model/sessions/client-events.ts';
import { listedRowsMax } from '../../model/sessions/listing.ts';
import { expect, named, oneOf, optional, options, text, whole } from '../arguments/expect.ts';
import type { CallOptions } from '../arguments/options.ts';
import type { AdminClient, CallAdmin } from './admin-client.ts';
import type { MqttAdmin, MqttTarget, RetainedFilter, SessionFilter } from './types/mqtt.ts';
import type { AdminRequest } from '../../proto/admin-codec.ts';

const topic = optional(named('a topic'));
const page = { topic, after: optional(text), limit: optional(whole(1, listedRowsMax)) };
const sessionFilter = options<SessionFilter>('mqtt.sessions', {
  ...page,
  prefix: optional(text),
  state: optional(oneOf(...sessionStates)),
});
const retainedFilter = options<RetainedFilter>('mqtt.retained', { ...page, filter: optional(text) });

/** Implements `admin.mqtt`. */
export function mqttOf(call: CallAdmin): MqttAdmin {
  const supported = <T>(
    limits: CallOptions | undefined,
    use: (client: AdminClient) => Promise<T>,
  ): Promise<T> =>
    call(limits, use).catch((error: unknown) => {
      if (!FlotillaError.is(error, 'UNSUPPORTED')) throw error;
      const message = "the server's release does not support MQTT; upgrade the brokers and NameServers";
      throw new FlotillaError('UNSUPPORTED', message, { cause: error });
    });
  return {
    sessions: async (filter = {}, limits) => {
      expect('filter', filter, sessionFilter);
      const list = await supported(limits, (client) => client.call('ListSessions', pageOf(filter)));
      return { ...list, sessions: list.sessions.map(withExpiry), next: list.next || undefined };
    },
    session: async (clientId, { topic: inTopic, ...limits } = {}) => {
      const request = nameOf('clientId', clientId, inTopic);
      const { session, subscriptions, will, ...events } = await supported(limits, (client) =>
        client.call('DescribeSession', request),
      );
      return session === null
        ? undefined
        : { ...withExpiry(session), subscriptions, will: will ?? undefined, ...eventsOf(events) };
    },
    lastEvents: async (clientId, { topic: inTopic, ...limits } = {}) => {
      const request = nameOf('clientId', clientId, inTopic);
      return eventsOf(await supported(limits, (client) => client.call('DescribeSession', request)));
    },
    deleteSession: async (clientId, { topic: inTopic, ...limits } = {}) => {
      const request = nameOf('clientId', clientId, inTopic);
      return (await supported(limits, (client) => client.call('DeleteSession', request))).existed;
    },
    skipMissing: async (below, { topic: inTopic, ...limits } = {}) => {
      expect('below', below, whole(1, Number.MAX_SAFE_INTEGER));
      expect('options.topic', inTopic, topic);
      const request = {
        below,
        topic: inTopic ?? defaultMqttTopic,
      } satisfies AdminRequest<'SkipMissingMessages'>;
      await call(limits, (client) => client.call('SkipMissingMessages', request));
    },
    retained: async (filter = {}, limits) => {
      expect('filter', filter, retainedFilter);
      const list = await supported(limits, (client) => client.call('ListRetained', pageOf(filter)));
      return { ...list, messages: list.messages.map(withExpiry), next: list.next || undefined };
    },
    deleteRetained: async (name, { topic: inTopic, ...limits } = {}) => {
      const request = nameOf('name', name, inTopic);
      return (await supported(limits, (client) => client.call('DeleteRetained', request))).existed;
    },
  };
}

/** Returns the MQTT calls of an open client. */
export function mqttThrough(client: AdminClient): MqttAdmin {
  return mqttOf((limits, use) => use(limits === undefined ? client : client.within(limits)));
}

function eventsOf({
  lastDisconnect,
  lastRefusal,
}: Record<keyof MqttLastEvents, MqttClientEvent | null>): MqttLastEvents {
  return { ...(lastDisconnect && { lastDisconnect }), ...(lastRefusal && { lastRefusal }) };
}

function pageOf(
  filter: SessionFilter | RetainedFilter,
): AdminRequest<'ListSessions'> & AdminRequest<'ListRetained'> {
  return { ...filter, topic: filter.topic ?? defaultMqttTopic, limit: filter.limit ?? 100 };
}

function nameOf(
  argument: string,
  name: string,
  inTopic: MqttTarget['topic'],
): AdminRequest<'DescribeSession'> {
  expect(argument, name, text);
  expect('options.topic', inTopic, topic);
  return { name, topic: inTopic ?? defaultMqttTopic };
}

/** On the wire, 0 means that there is no expiry time. */
function withExpiry<T extends { readonly expiresAtMs: number }>(
  row: T,
): Omit<T, 'expiresAtMs'> & { readonly expiresAtMs: number | undefined } {
  return { ...row, expiresAtMs: row.expiresAtMs === 0 ? undefined : row.expiresAtMs };
}
