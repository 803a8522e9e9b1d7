import type { ErrorCode } from '../../../errors/codes.ts';
import type { ClientFilter, ConnectedClient, ConnectionName } from '../../../model/clients.ts';
import type { TopicHolding } from '../../../model/disk-usage.ts';
import type { BrokerSettings, SettingDifference } from '../../../model/settings.ts';
import type { CallOptions } from '../../arguments/options.ts';

/** Queries that go to individual servers. They need no leader, and report the servers that failed in the result's `missing`. */
export interface Inventory {
  /**
   * Lists the connected producers and consumers of all protocols. Administrators see all clients. Other users see their own
   * clients, and those of the topics and consumer groups on which they have the right `admin`.
   */
  clients(filter?: ClientFilter, options?: CallOptions): Promise<ClientList>;
  /**
   * Closes one of the `connections` that `clients` returns, and resolves to false if it no longer exists. The client may connect
   * again. Requires an administrator.
   * @throws FlotillaError MEMBER_NOT_FOUND if the server is unknown
   */
  disconnect(connection: ConnectionName, options?: CallOptions): Promise<boolean>;
  /**
   * Returns the number and total size of each topic's retained messages.
   * @param topic the only topic to measure; by default, all topics on which the user has a right
   * @throws FlotillaError TOPIC_NOT_FOUND
   */
  topicSizes(topic?: string, options?: CallOptions): Promise<TopicSizes>;
  /**
   * Returns each broker's effective configuration with secrets hidden, and the keys on which the brokers disagree.
   * @throws FlotillaError FORBIDDEN unless the user is an administrator
   */
  brokerConfigs(options?: CallOptions): Promise<BrokerConfigs>;
}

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
  /** The approximate size of the messages that have moved to the archive, which `bytes` does not include. Absent if there are none. */
  readonly archivedBytes?: number;
  /** The estimated bytes that cleanup cannot delete, and their largest holder. Absent if no leader reported any. */
  readonly held?: TopicHolding;
  /** The topic's broker groups that the sums do not include. */
  readonly missing: readonly string[];
}

export interface TopicSizes {
  /** The topics, sorted by name. */
  readonly topics: readonly TopicSize[];
  /** The broker groups whose sizes are missing, entirely or in part. */
  readonly missing: readonly MissingPart[];
}
