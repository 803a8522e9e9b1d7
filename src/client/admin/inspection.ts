// The public types of the admin calls that inspect a cluster. They must not depend on generated protobuf types, which are not published.
import type { ErrorCode } from '../../errors/codes.ts';
import type { AuditOutcome } from '../../model/audit.ts';
import type { ConnectedClient } from '../../model/clients.ts';
import type { MqttSessionDetails, MqttSessions, RetainedMessages } from '../../model/mqtt/inspection.ts';
import type { BrokerSettings, SettingDifference } from '../../model/settings.ts';
import type { CallOptions } from '../arguments/options.ts';
import type { FoundMessage } from './types/messages.ts';

/** A server or broker group whose part of a result is missing. */
export interface MissingPart {
  /** The name of the broker or broker group, or the address of the NameServer. */
  readonly name: string;
  /** Usually UNREACHABLE, or UNSUPPORTED if the server's release is too old. */
  readonly code: ErrorCode;
  /** The reason, phrased to follow the name, such as `did not respond`. */
  readonly reason: string;
}

export interface BrokerConfigs {
  readonly brokers: readonly BrokerSettings[];
  /** The keys on which the brokers in `brokers` disagree. */
  readonly differences: readonly SettingDifference[];
  /** The brokers that did not report their configuration. */
  readonly missing: readonly MissingPart[];
}

export interface ClientList {
  /** The clients, sorted by id. */
  readonly clients: readonly ConnectedClient[];
  /** The servers whose clients are missing, entirely or in part. */
  readonly missing: readonly MissingPart[];
}

/** The retained messages of a topic, summed over its broker groups. */
export interface TopicSize {
  readonly name: string;
  /** The number of messages, or undefined if no broker group reported it. */
  readonly messages: number | undefined;
  /** The bytes that the messages occupy on one replica, or undefined if no broker group reported them. */
  readonly bytes: number | undefined;
  /** The topic's broker groups that the sums do not include. */
  readonly missing: readonly string[];
}

export interface TopicSizes {
  /** The topics, sorted by name. */
  readonly topics: readonly TopicSize[];
  /** The broker groups whose sizes are missing, entirely or in part. */
  readonly missing: readonly MissingPart[];
}

/** Selects audit records. A record must match every filter that is set. */
export interface AuditFilter {
  readonly user?: string | undefined;
  /** An action such as `topic.delete`, or a family of actions such as `topic`. */
  readonly action?: string | undefined;
  /** A resource such as `topic:orders`, or a name such as `orders`. A trailing `*` matches any suffix. */
  readonly resource?: string | undefined;
  readonly outcome?: AuditOutcome | undefined;
  /** The earliest time, inclusive. */
  readonly since?: Date | undefined;
  /** The latest time, exclusive. */
  readonly until?: Date | undefined;
  /** The `next` of the previous page. */
  readonly before?: string | undefined;
  /** The maximum number of records, at most 1000. @default 100 */
  readonly limit?: number | undefined;
}

/** A message that a consumer group could not process. `topic` is the dead-letter topic, and `storedAt` is the time of the failure. */
export interface DeadLetter extends FoundMessage {
  /** Identifies the dead letter for `redriveOne`. The id does not, because a redriven message can fail again. */
  readonly position: string;
  /** The topic that the message was sent to. Undefined if the dead letter does not record it. */
  readonly originalTopic: string | undefined;
  /** The number of deliveries. Undefined if the dead letter does not record it. */
  readonly attempts: number | undefined;
  /** `attempts exhausted` or `given up by consumer`. Undefined if the dead letter does not record it. */
  readonly reason: string | undefined;
  /** The last error of the consumer's handler. Only Flotilla's SDK reports errors. */
  readonly error: string | undefined;
}

export interface DeadLetters {
  readonly letters: readonly DeadLetter[];
  /** The number of pending dead letters on all pages together. */
  readonly total: number;
  /** The cursor of the next page: pass it as the `after` option of the next call. Undefined on the last page. */
  readonly next: string | undefined;
  /** The names of the broker groups that have no leader. Their dead letters are neither listed nor counted. */
  readonly missing: readonly string[];
}

export interface ReadDeadLetters {
  readonly group: string;
  /** Whether to start at the newest or the oldest dead letter. @default 'newest' */
  readonly order?: 'newest' | 'oldest' | undefined;
  /** The maximum number of dead letters to return, 1 to 1,000. @default 100 */
  readonly max?: number | undefined;
  /** Continues an earlier call that had the same `order`. Pass the `next` value from its result. */
  readonly after?: string | undefined;
}

export interface RedriveOne {
  readonly group: string;
  /** The `position` of the dead letter, as `readDeadLetters` returns it. */
  readonly position: string;
  /** The destination topic. @default the dead letter's original topic */
  readonly to?: string | undefined;
  /** Checks that the dead letter can be redriven, without moving it. @default false */
  readonly dryRun?: boolean | undefined;
}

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
  /**
   * Deletes a session, closes its connection and publishes its will. Returns whether the session existed. The result is also false
   * if the call had to be retried after the deletion.
   */
  deleteSession(clientId: string, options?: MqttTarget & CallOptions): Promise<boolean>;
  retained(filter?: RetainedFilter, options?: CallOptions): Promise<RetainedMessages>;
  /** Deletes the retained message of one MQTT topic name, without notifying subscribers. The result is like that of `deleteSession`. */
  deleteRetained(name: string, options?: MqttTarget & CallOptions): Promise<boolean>;
}
