import type { MqttSessionDetails, MqttSessions, RetainedMessages } from '../../../model/mqtt/inspection.ts';
import type { MqttLastEvents } from '../../../model/sessions/client-events.ts';
import type { CallOptions } from '../../arguments/options.ts';

export interface MqttTarget {
  /** The brokers' `mqtt.topic`. The client's namespace does not apply to it. @default 'mqtt' */
  readonly topic?: string | undefined;
}

export interface MqttPage extends MqttTarget {
  /** The `next` of the previous page. */
  readonly after?: string | undefined;
  /** The maximum number of results, at most 1000. @default 100 */
  readonly limit?: number | undefined;
}

export interface SessionFilter extends MqttPage {
  /** Selects the client ids that start with this text. */
  readonly prefix?: string | undefined;
  readonly state?: 'connected' | 'disconnected' | undefined;
}

export interface RetainedFilter extends MqttPage {
  /** An MQTT topic filter, such as `site/+/status`. @default all names */
  readonly filter?: string | undefined;
}

/**
 * Manages MQTT sessions and retained messages. `retained` requires the right `sub` on the MQTT topic, and the other calls require
 * `admin`. The calls fail with TOPIC_NOT_FOUND until the first MQTT client has connected.
 */
export interface MqttAdmin {
  sessions(filter?: SessionFilter, options?: CallOptions): Promise<MqttSessions>;
  /** Returns undefined if the session does not exist. */
  session(clientId: string, options?: MqttTarget & CallOptions): Promise<MqttSessionDetails | undefined>;
  /** Returns why a client was last disconnected and refused, even if it has no session. */
  lastEvents(clientId: string, options?: MqttTarget & CallOptions): Promise<MqttLastEvents>;
  /**
   * Deletes a session, closes its connection and publishes its will. Returns whether the session existed. The result is also false
   * if the call had to be retried after the deletion.
   */
  deleteSession(clientId: string, options?: MqttTarget & CallOptions): Promise<boolean>;
  /**
   * Lets sessions skip the messages below an offset that the archive has lost, until the leader changes. They keep their connections,
   * subscriptions and readable messages. Fails with INVALID_ARGUMENT if no connected session waits for such messages.
   */
  skipMissing(below: number, options?: MqttTarget & CallOptions): Promise<void>;
  retained(filter?: RetainedFilter, options?: CallOptions): Promise<RetainedMessages>;
  /** Deletes the retained message of one MQTT topic name, without notifying subscribers. The result is like that of `deleteSession`. */
  deleteRetained(name: string, options?: MqttTarget & CallOptions): Promise<boolean>;
}
