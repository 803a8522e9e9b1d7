import { defaultImmediateRedeliveries } from '../model/jms.ts';
import {
  defaultBlockedPerQueue,
  defaultFilterWindow,
  defaultLeasesPerQueue,
  defaultReconnectGraceMs,
  defaultSelectorWindow,
} from '../config/consumer-group-keys.ts';
import { defaultAvoidTable, type AvoidTable } from '../config/avoid-table.ts';
import { defaultQuotas, type QuotaLimits } from '../config/quotas.ts';
import { defaultFilterExpiryMs } from '../model/filter/group-filters.ts';
import { defaultFilterTurnUnits } from '../model/filter/filter-scheduler.ts';

/** When the leader moves delayed messages between the table in memory and pages on disk. Replicas need not agree on it. */
export interface DelayPaging {
  /** The size of the table at which paging out starts. */
  readonly tableMessages: number;
  /** How many of the messages that are due soon stay in the table. */
  readonly nearMessages: number;
  readonly pageMessages: number;
  /** How long before its first delivery time a page is loaded. */
  readonly lookaheadMs: number;
}

/** The limits of the store. A request that would exceed a limit is refused, never queued indefinitely. */
export interface StoreLimits {
  /**
   * How many recent message ids the broker remembers in order to detect duplicate sends. The number must be a power of two, and
   * equal on all brokers of a broker group.
   * @default 1,048,576
   */
  readonly dedupWindow: number;
  /** The maximum number of leased messages per consumer group and queue, apart from parked retries. @default 20,000 */
  readonly maxLeasesPerQueue: number;
  /** How many waiting retries a queue collects before the leader parks them. @default 32 */
  readonly parkingThreshold: number;
  /**
   * The maximum number of FIFO messages that may wait behind an earlier message of their message group. The limit applies to each
   * consumer group on each queue, and excludes the parked messages.
   * @default 1,024
   */
  readonly maxWaitingPerQueue: number;
  /**
   * How many of a queue's oldest undelivered messages a consumer group's receives may skip, because of selectors or because other
   * consumers own their message groups.
   * @default 10,000
   */
  readonly selectorWindow: number;
  /** Replaces `selectorWindow` for a consumer group with several tag or SQL filters, except in a FIFO topic. @default 100,000 */
  readonly filterWindow: number;
  /** How long messages wait for a filter that has no consumer. With 0, each filter skips messages for the whole group. @default 5 min */
  readonly filterExpiryMs: number;
  /** The maximum total size of the requests that have not been applied yet. @default 64 MiB */
  readonly maxPendingBytes: number;
  /** The maximum total size of the records in one log entry. A larger entry would not fit in a segment. @default unlimited */
  readonly maxEntryBytes: number;
  /** The maximum number of gateways' long polls of each kind, such as those for transaction checks. @default 10,000 */
  readonly maxWaitingPolls: number;
  /** How many timers, topics or queues the leader visits before it yields to the event loop. @default 64 */
  readonly sweepSliceItems: number;
  /** The work units that each cost class of filters may spend before it yields to the event loop. @default 2,000,000 */
  readonly filterTurnUnits: number;
  /** The maximum number of delayed messages in memory, where each uses about 72 bytes. @default 1,048,576 */
  readonly maxPendingDelays: number;
  readonly delayPaging: DelayPaging;
  /**
   * The time from the start of a transaction until the broker first asks a producer for the outcome. A message can override this
   * time.
   * @default 6 s
   */
  readonly firstCheckMs: number;
  /** How long to wait before asking a producer again for the outcome of an open transaction. @default 30 s */
  readonly checkIntervalMs: number;
  /** How many times a producer is asked for a transaction's outcome before the transaction expires. @default 15 */
  readonly maxChecks: number;
  /** The age at which a transaction expires. @default 24 h */
  readonly maxTransactionAgeMs: number;
  /** The idle expiry of the consumer groups that do not have their own. @default never */
  readonly idleExpiryMs: number;
  /** How often a message that an AMQP or STOMP consumer fails is redelivered before the default retry delays start. @default 3 */
  readonly immediateRedeliveries: number;
  /** How long an SDK consumer keeps its messages after its connection has broken. */
  readonly reconnectGraceMs: number;
  /** How many messages may wait for an offline MQTT session before the oldest are dropped. @default 0, which means no limit */
  readonly maxOfflineMessages: number;
  readonly quotas: QuotaLimits;
  /** The total size of the sessions that one request may resume. Its response must fit in a message between brokers. @default 32 MiB */
  readonly maxResumedBytes: number;
  /** The maximum number of access rules per user. @default 1,000 */
  readonly maxRulesPerUser: number;
  /**
   * The rules for avoiding a slow broker group. Each rule says how long sends are redirected to other broker groups after a
   * commit with a given latency.
   * @default as in RocketMQ 5
   */
  readonly avoid: AvoidTable;
}

/**
 * The number of bytes that a client's send must leave free in a log entry. The server may later store a larger copy of the
 * message, such as a dead letter with added properties. Half of the space is for the added properties, and half is for commands
 * in the same log entry as the copy.
 */
export const copyRoomBytes = 8192;

export const defaultLimits: StoreLimits = {
  dedupWindow: 1 << 20,
  maxLeasesPerQueue: defaultLeasesPerQueue,
  parkingThreshold: 32,
  maxWaitingPerQueue: defaultBlockedPerQueue,
  selectorWindow: defaultSelectorWindow,
  filterWindow: defaultFilterWindow,
  filterExpiryMs: defaultFilterExpiryMs,
  maxPendingBytes: 64 * 1024 * 1024,
  maxEntryBytes: Number.MAX_SAFE_INTEGER,
  maxWaitingPolls: 10_000,
  sweepSliceItems: 64,
  filterTurnUnits: defaultFilterTurnUnits,
  maxPendingDelays: 1 << 20,
  delayPaging: { tableMessages: 3 << 16, nearMessages: 3 << 15, pageMessages: 1024, lookaheadMs: 10_000 },
  firstCheckMs: 6000,
  checkIntervalMs: 30_000,
  maxChecks: 15,
  maxTransactionAgeMs: 24 * 3_600_000,
  idleExpiryMs: Infinity,
  immediateRedeliveries: defaultImmediateRedeliveries,
  reconnectGraceMs: defaultReconnectGraceMs,
  maxOfflineMessages: 0,
  quotas: defaultQuotas,
  maxResumedBytes: 32 * 1024 * 1024,
  maxRulesPerUser: 1000,
  avoid: defaultAvoidTable,
};
