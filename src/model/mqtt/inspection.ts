import type { MqttClientEvent, MqttLastEvents } from '../sessions/client-events.ts';

/** The topic that holds MQTT messages, sessions and retained messages, unless the brokers set `mqtt.topic`. */
export const defaultMqttTopic = 'mqtt';
export const sessionStates = ['connected', 'disconnected'] as const;
/** How much of a retained message's payload a listing shows. */
export const previewBytes = 256;

export interface MqttSession {
  readonly clientId: string;
  /** The user that owns the session, or '' if authentication is disabled. */
  readonly user: string;
  /** The broker that serves the connection, or '' if the client is disconnected. */
  readonly broker: string;
  /** How long the session outlives its connection. */
  readonly expiryMs: number;
  /** When the session expires, in ms since 1970. Undefined while the client is connected. */
  readonly expiresAtMs: number | undefined;
  /** The number of the topic's messages after the session's saved position, including those that match none of its filters. */
  readonly lag: number;
}

export interface MqttSessionDetails extends MqttSession, MqttLastEvents {
  /** The stored subscriptions. A session that ends with its connection stores none. */
  readonly subscriptions: readonly { readonly filter: string; readonly qos: number }[];
  /** The topic name and delay of the will, or undefined if the session has none. */
  readonly will: { readonly name: string; readonly delayMs: number } | undefined;
}

export interface MqttSessions {
  /** Sorted by client id. */
  readonly sessions: readonly MqttSession[];
  /** Pass this value as `after` to get the next page. Undefined on the last page. */
  readonly next: string | undefined;
  /** The number of the topic's sessions, regardless of the filter. */
  readonly total: number;
  /** How many of all sessions are connected. */
  readonly connected: number;
}

export interface RetainedMessage {
  /** The MQTT topic name. */
  readonly name: string;
  readonly qos: number;
  /** The size of the payload. */
  readonly bytes: number;
  /** The first 256 bytes of the payload as text, or as hexadecimal digits after `0x` if they are not valid UTF-8. */
  readonly preview: string;
  /** When the message was stored, in ms since 1970. */
  readonly storedMs: number;
  /** When the message expires, in ms since 1970. Undefined if it never does. */
  readonly expiresAtMs: number | undefined;
}

export interface RetainedMessages {
  /** Sorted by name. A page may be short or empty even if it is not the last one. */
  readonly messages: readonly RetainedMessage[];
  /** Pass this value as `after` to get the next page. Undefined on the last page. */
  readonly next: string | undefined;
  /** The number of the topic's retained messages, regardless of the filter. */
  readonly total: number;
}

/** Describes a client's last disconnect or refusal in one line. */
export function describeEvent(event: MqttClientEvent | undefined): string {
  if (event === undefined) return 'none recorded';
  const { atMs, broker, address, reason, detail } = event;
  return `${new Date(atMs).toISOString()} on ${broker}${address && ` from ${address}`}: ${detail} (${reason})`;
}

/** A clean session ends with its connection, and a refused client has none, so this message includes the client's last events. */
export function missingSessionText(
  clientId: string,
  { lastDisconnect, lastRefusal }: MqttLastEvents,
): string {
  const parts = [`session "${clientId}" does not exist`];
  if (lastDisconnect !== undefined) parts.push(`last disconnect: ${describeEvent(lastDisconnect)}`);
  if (lastRefusal !== undefined) parts.push(`last refusal: ${describeEvent(lastRefusal)}`);
  return parts.join('; ');
}
