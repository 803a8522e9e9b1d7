import type { UserMapping } from '../model/identity/subjects.ts';
import type { CertificateClaim } from '../net/socket-security.ts';
import type { IssuerSettings } from './identity-keys.ts';
import type { ArchiveSettings } from './archive-config.ts';
import type { ClassicSettings } from './classic-config.ts';
import type { AvoidTable } from './avoid-table.ts';
import type { SettingScope } from './key.ts';
import type { MqttSettings } from './mqtt-config.ts';
import type { QuotaLimits } from './quotas.ts';

export interface MemberAddress {
  readonly name: string;
  /** The host:port that other brokers connect to, for Raft replication and for forwarding client requests. */
  readonly peerAddress: string;
  /** The host:port that clients connect to. */
  readonly clientAddress: string;
}

export interface RaftSettings {
  /**
   * How long a follower waits without a heartbeat before it starts an election. The actual timeout is a random value between
   * `electionTimeoutMs` and `2 * electionTimeoutMs`.
   * @default 1000
   */
  readonly electionTimeoutMs: number;
  /** The interval between the leader's heartbeats. @default 100 */
  readonly heartbeatIntervalMs: number;
  /**
   * Whether a broker with an empty disk waits to be added to an existing broker group, instead of bootstrapping a new group.
   * @default false
   */
  readonly join: boolean;
  /** Until this time, a broker with an empty disk bootstraps its broker group even if the group has existed before. */
  readonly bootstrapUntilMs?: number;
  /**
   * How a leader confirms that it is still the leader before it serves a read. Must be the same on all brokers of the broker
   * group.
   * @default 'readIndex'
   */
  readonly readMode: 'readIndex' | 'lease';
  /** The transport for Raft messages. Two brokers use lanes only if both select them. @default 'grpc' */
  readonly transport?: 'grpc' | 'lane';
  /** The broker that should be the leader whenever possible. Undefined means no preference. */
  readonly preferredLeader: string | undefined;
}

interface CommitLogSettings {
  /** The size of a CommitLog segment file. Must be the same on all brokers of the broker group. @default 1 GiB */
  readonly segmentBytes: number;
  /** The size of the in-memory cache of recent log batches, which serves reads by consumers and followers. @default 64 MiB */
  readonly cacheBytes: number;
  /**
   * With `fsync`, the leader acknowledges a message after a majority of the brokers has synced it to disk. With `page-cache`, the
   * leader does not wait for the sync.
   * @default 'fsync'
   */
  readonly durability: 'fsync' | 'page-cache';
  /**
   * The rate at which the background scrubber reads sealed log segments to find damaged data. 0 disables scrubbing.
   * @default 2 MiB
   */
  readonly scrubBytesPerSecond: number;
  /** The ids of the committed records that the broker does not apply. @default none */
  readonly skipRecords?: readonly string[];
  readonly retention: RetentionSettings;
  readonly disk: DiskSettings;
}

/** Controls when old log segments are deleted. The settings must be the same on all brokers of the broker group. */
export interface RetentionSettings {
  /** Retention deletes a log segment when all of its messages are older than this. @default 72 h */
  readonly maxAgeMs: number;
  /** Retention deletes the oldest segments while the log is larger than this. @default Number.MAX_SAFE_INTEGER (no limit) */
  readonly maxBytes: number;
  /** The minimum number of sealed (completely written) segments that retention keeps. @default 2 */
  readonly minSegments: number;
}

/** Usage limits for the file system that holds the data directory. */
export interface DiskSettings {
  /** The disk usage at which consumed messages are deleted regardless of their age. By default, it depends on the volume. */
  readonly cleanupLimitPercent?: number;
  /** The disk usage at which the broker refuses all new messages. @default 90 */
  readonly softLimitPercent: number;
  /** Disk usage at which the broker transfers its leadership. @default 95 */
  readonly hardLimitPercent: number;
  /**
   * The size of the ballast file, an emergency reserve of disk space. When disk usage reaches `hardLimitPercent`, the broker
   * frees this space, so that it can still vote and truncate its log.
   * @default 64 MiB
   */
  readonly ballastBytes: number;
}

/** The effective value of a configuration key. */
export interface Setting {
  readonly key: string;
  /** The value as it would be written in a file, `(hidden)` for a secret, or undefined if the key is not set. */
  readonly value: string | undefined;
  /** The source that set the value, or `default`. */
  readonly origin: string;
  readonly scope: SettingScope;
}

/** What visitors may do in the dashboard on the admin port: nothing (`off`), only view (`read`), or also make changes (`change`). */
export type DashboardAccess = 'off' | 'read' | 'change';

export interface SecuritySettings {
  /** The authentication settings. If undefined, authentication is disabled and every client has full access. */
  readonly auth: AuthSettings | undefined;
  /** TLS for the client port. Undefined means plaintext only. */
  readonly tls: TlsSettings | undefined;
  /** The file of CA certificates for verifying NameServers. If undefined, connections to NameServers use plaintext. */
  readonly namesrvCaFile: string | undefined;
  /** TLS for incoming and outgoing peer connections. Undefined means plaintext. */
  readonly peerTls: PeerTlsSettings | undefined;
  /** The IP addresses and CIDR ranges from which the PROXY protocol is accepted. @default none */
  readonly trustedProxies?: readonly string[];
}

export interface AuthSettings {
  /** File containing the initial administrator's `ACCESS_KEY:SECRET_KEY`. */
  readonly adminFile: string;
  /** File containing the keys that encrypt users' secret keys. */
  readonly secretsKeyFile: string;
  /** Maximum difference between a request's signed timestamp and the local clock. @default 15 h */
  readonly clockSkewMs: number;
  /** The issuers whose tokens are accepted. @default none */
  readonly issuers?: readonly IssuerSettings[];
  /** Whether tokens are accepted on plaintext connections from other machines. @default false */
  readonly allowsPlaintextTokens?: boolean;
  /** @default client certificates are not requested */
  readonly certificates?: CertificateSettings;
}

export interface CertificateSettings {
  readonly caFile: string;
  readonly subjectClaim: CertificateClaim;
  readonly users: readonly UserMapping[];
}

export interface TlsSettings {
  readonly certFile: string;
  readonly keyFile: string;
  /** Whether to refuse plaintext connections. @default false */
  readonly required: boolean;
}

export interface PeerTlsSettings {
  readonly certFile: string;
  readonly keyFile: string;
  readonly caFile: string;
}

/** Deliberate bugs that a test can enable in a broker, to prove that the test's correctness checks detect them. */
export type Sabotage =
  /** The broker acknowledges a send before it has stored or replicated the message. */
  | 'ack-early'
  /** The broker never syncs its log to disk, but reports the log as synced. */
  | 'no-fsync'
  /** A broker that restarts forgets its peers' disk counters, so a rolled-back disk goes unnoticed. */
  | 'forget-disk-counters'
  /** The broker deletes a segment without syncing the queue files that hold its retained messages. */
  | 'drop-before-sync'
  /** The leader never moves the floor, so consumed messages fill the disk. */
  | 'hold-floor'
  /** The leader deletes the archived objects that its current state does not need, although earlier times need them. */
  | 'delete-by-current-state'
  /** The leader treats a failed upload as done. */
  | 'head-passes-hole'
  /** A history's folder is named after its Raft epoch, which two restores of one backup share. */
  | 'archive-id-is-epoch'
  /** The broker never deletes a queue file. */
  | 'keep-queue-files'
  /** The leader never deletes an expired session. */
  | 'keep-expired-sessions'
  /** The leader keeps every session holder that it has ever seen in memory. */
  | 'leak-holders'
  /** The leader does not count the unread messages that it deletes. */
  | 'silent-discards'
  /** The leader commits entries that are stored only on its own disk. */
  | 'quorum-1'
  /** Followers treat every entry that they receive as committed. */
  | 'commit-early'
  /** Disables deduplication by shrinking the window to one message id, so brokers store almost every retried message twice. */
  | 'no-dedup'
  /** The leader ignores the ids and deadlines of admin changes, so it applies a late duplicate. */
  | 'no-change-ids'
  /** Brokers do not deduplicate packs (producer batches), so they store every retried pack twice. */
  | 'forget-pack-key'
  /**
   * The leader undercounts the messages in a pack (a producer batch) by one. As a result, the next message gets the same queue
   * offset as the pack's last message.
   */
  | 'pack-count-off-by-one'
  /** The leader confirms a redrive to one consumer group, but publishes the messages to all groups. */
  | 'redrive-to-all'
  /** Streams and connections stay open after their token has expired. */
  | 'ignore-token-expiry'
  /** The leader acknowledges a classic send with a queue offset that is one too high. */
  | 'ack-wrong-offset'
  /** The leader returns the end of the queue when a classic consumer queries its group's offset. */
  | 'resume-at-end'
  /** The leader confirms the messages that classic consumers send back, but does not store them. */
  | 'drop-retries'
  /** A new leader treats the queue locks of earlier terms as expired. */
  | 'forget-locks'
  /** A filter skips the messages that other consumers of its group want. */
  | 'forget-filters'
  /** The leader advances MQTT sessions past messages that they have not received. */
  | 'mark-ahead'
  /** The broker sends a QoS 2 PUBLISH or PUBREL before the session's state is committed. */
  | 'release-early'
  /** The leader stores the messages of an MQTT connection that has been replaced. */
  | 'ignore-epochs'
  /** In every other step, the leader stores retained messages without updating the retained table. */
  | 'skip-retain'
  /** The leader never disconnects the sessions of a dead broker, so it does not publish their wills. */
  | 'keep-dead-holders'
  /** The leader stores a commit's messages even if the leases that the commit acknowledges have ended. */
  | 'unchecked-leases'
  /** The leader ignores the delivery rate and the in-flight limit of consumer groups. */
  | 'ignore-limits'
  /** A read does not report the deleted messages that it skips. */
  | 'hide-gaps'
  /** A consumer's crash uses up an attempt of every message that it held. */
  /** A decommission moves only the topics that have their own retention, and counts no discards. */
  | 'retry-running-jobs'
  | 'discard-stored'
  | 'charge-bystanders';

export interface BrokerConfig {
  readonly clusterName: string;
  readonly group: string;
  readonly name: string;
  /** @default 'default' */
  readonly site?: string;
  readonly dataDir: string;
  /** The host:port to listen on for clients. */
  readonly listen: string;
  /** The host:port to listen on for other brokers. */
  readonly peerListen: string;
  /** HTTP address for /livez, /readyz, /metrics and the dashboard. Undefined disables the admin port. */
  readonly adminListen: string | undefined;
  /** What visitors may do in the dashboard. @default 'off' */
  readonly dashboard?: DashboardAccess;
  /** The URL at which a reverse proxy publishes the dashboard. */
  readonly dashboardUrl?: string | undefined;
  /** All configuration keys with their values and origins, which the dashboard displays. @default none */
  readonly settings?: readonly Setting[];
  readonly namesrv: readonly string[];
  /** The broker group's initial members, including this broker. A broker that joins an existing broker group may list just itself. */
  readonly members: readonly MemberAddress[];
  readonly raft: RaftSettings;
  /** Whether the broker runs on a copy of a disk, isolated from its cluster. @default false */
  readonly isRehearsal?: boolean;
  readonly commitLog: CommitLogSettings;
  /** @default no archive */
  readonly archive?: ArchiveSettings;
  readonly security: SecuritySettings;
  /** @default `defaultClassicSettings` */
  readonly classic?: ClassicSettings;
  /** @default MQTT is off */
  readonly mqtt?: MqttSettings | undefined;
  /** @default AMQP is off */
  readonly amqpListen?: string | undefined;
  /** @default STOMP is off */
  readonly stompListen?: string | undefined;
  /** Whether AMQP and STOMP clients create the topics that they use. @default true for users with the right to do so */
  readonly createTopicsOnUse?: boolean | undefined;
  /** Whether a JMS queue and a JMS topic with the same name have separate messages. @default true */
  readonly separateQueuesAndTopics?: boolean;
  /** The addresses of load balancers whose clients can reach the brokers directly. @default none */
  readonly internalAddresses?: readonly string[];
  /** Maximum delay of a delayed message. @default 40 days */
  readonly maxDelayMs: number;
  /** The memory for the messages of all clients. @default derived from the process's memory limit */
  readonly memoryBudgetBytes?: number | undefined;
  /** The number of worker processes that serve client connections. @default 0 */
  readonly gatewayWorkers?: number;
  /** The rules that say how long new messages bypass a broker group that was slow to commit. @default the RocketMQ 5 preset */
  readonly avoid?: AvoidTable;
  /** The idle expiry of the consumer groups that do not have their own. @default never */
  readonly idleExpiryMs?: number;
  /** How often a message that an AMQP or STOMP consumer fails is redelivered before the default retry delays start. @default 3 */
  readonly immediateRedeliveries?: number;
  /** How long messages wait for a filter that has no consumer. @default 5 min */
  readonly filterExpiryMs?: number;
  /** How long an AMQP or STOMP client may hold its oldest message, or keep a transaction open. @default 24 h */
  readonly ackTimeoutMs?: number;
  /** How long an SDK consumer keeps its messages after its connection has broken. @default 8 s */
  readonly reconnectGraceMs?: number;
  /** The limits per consumer group and queue. `StoreLimits` describes them and their defaults. */
  readonly limits?: {
    readonly maxLeasesPerQueue: number;
    readonly maxWaitingPerQueue: number;
    readonly selectorWindow: number;
    readonly filterWindow: number;
  };
  /** The offline queue limit of MQTT sessions. The leader applies it even if it does not serve MQTT itself. @default no limit */
  readonly maxOfflineMessages?: number;
  readonly quotas?: QuotaLimits;
  readonly transactions: TransactionSettings;
  /**
   * Limits the cardinality of metrics. At most this many topics, and at most this many (topic, consumer group) pairs, get their
   * own metric series.
   * @default 200
   */
  readonly maxSeries: number;
  readonly sabotage: readonly Sabotage[];
  readonly logLevel: string;
}

/** Controls when the broker asks a producer for the outcome of an open transaction, and when such a transaction expires. */
export interface TransactionSettings {
  /**
   * How long the broker waits before it first asks the producer about an open transaction, unless the message sets its own delay.
   * @default 6 s
   */
  readonly firstCheckMs: number;
  /** The interval at which the broker asks again about a transaction that is still open. @default 30 s */
  readonly checkIntervalMs: number;
  /** The age at which a transaction expires if it is still open. @default 24 h */
  readonly maxTransactionAgeMs: number;
}

export interface NamesrvConfig {
  readonly clusterName: string;
  /** The host:port that serves clients, brokers and admin requests. */
  readonly listen: string;
  readonly adminListen: string | undefined;
  /** What visitors may do in the dashboard. @default 'off' */
  readonly dashboard?: DashboardAccess;
  /** The URL at which a reverse proxy publishes the dashboard. */
  readonly dashboardUrl?: string | undefined;
  /** All configuration keys with their values and origins, which the dashboard displays. @default none */
  readonly settings?: readonly Setting[];
  readonly security: SecuritySettings;
  /** @default `defaultClassicSettings` */
  readonly classic?: ClassicSettings;
  /** The addresses of load balancers whose clients can reach the brokers directly. @default none */
  readonly internalAddresses?: readonly string[];
  /** Maximum delay of a delayed message. @default 40 days */
  readonly maxDelayMs: number;
  /** The memory for the messages of all clients. @default derived from the process's memory limit */
  readonly memoryBudgetBytes?: number | undefined;
  readonly logLevel: string;
}

export interface ProcessSettings {
  /** Timeout for a graceful shutdown. @default 15 s */
  readonly stopTimeoutMs: number;
}

export interface BrokerProcessSettings extends ProcessSettings {
  /** How long classic clients may take to move away after SIGTERM. @default 35 s */
  readonly drainTimeoutMs: number;
  /** If `gateway.workers` is `auto`, the log line that explains the number of workers. */
  readonly autoWorkersText?: string;
}
