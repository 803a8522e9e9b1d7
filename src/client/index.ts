export { connect } from './connect/connect.ts';
export type { Flotilla } from './connect/flotilla.ts';
export type { Producer, RoomOptions } from './producer/producer.ts';
export { json, type StandardSchema } from './messages/json.ts';
export { outcomeOf, type Ended } from './outcome-of.ts';
export { topic, type Codec, type Of, type Plain, type To, type Topic } from './messages/topic.ts';
export type { BatchOptions, Consumer, ConsumerOptions, ReceiveOptions } from './consumer/consumer.ts';
export type { Delivery } from './consumer/prefetch/delivery.ts';
export type { Filter } from './messages/message.ts';
export type { Message, MessageOptions, Position, Recallable, Receipt } from './messages/message.ts';
export type { Output, Outputs } from './messages/output.ts';
export type { Reply, ReplyOptions, RequestOptions } from './requests/request.ts';
export type { Check, HalfMessage, Transactions, Verdict } from './producer/transactions/transactions.ts';
export type { ConnectOptions } from './connect/connect-options.ts';
export type { Credentials, TlsOptions, TokenCredentials } from './wire/credentials/security-options.ts';
export type { CallOptions, Hooks } from './arguments/options.ts';
export type { Consumed, Telemetry } from './telemetry/telemetry.ts';
export { FlotillaError } from '../errors/flotilla-error.ts';
export type { ErrorCode } from '../errors/codes.ts';
export { fileProgress } from './reader/file-progress.ts';
export type { BatchMessage, Progress, PullOptions, Reader, ReaderOptions, Start } from './reader/reader.ts';
export type { Admin } from './admin/admin.ts';
export type { AuditFilter } from './admin/types/audit.ts';
export type {
  BrokerGroups,
  DecommissionOptions,
  DryRunOptions,
  HealthOptions,
  MemberOptions,
  Members,
  Finding,
} from './admin/types/cluster.ts';
export type {
  GroupUpdate,
  PurgeGroup,
  RemoveExpiredFilters,
  ResetGroup,
  RetryGroup,
  TopicBacklog,
  TopicRetries,
  RetryList,
} from './admin/types/consumer-groups.ts';
export type {
  Redrive,
  Redriven,
  DeadLetter,
  DeadLetters,
  ReadDeadLetters,
  RedriveOne,
} from './admin/types/dead-letters.ts';
export type {
  BrokerConfigs,
  ClientList,
  MissingPart,
  TopicSize,
  TopicSizes,
} from './admin/types/inventory.ts';
export type {
  InTopic,
  DelayedMessages,
  FindMessages,
  FoundMessage,
  FoundMessages,
  ListDelayed,
  SearchProgress,
} from './admin/types/messages.ts';
export type { MqttAdmin, MqttPage, MqttTarget, RetainedFilter, SessionFilter } from './admin/types/mqtt.ts';
export type {
  BalancedTopic,
  BalanceOptions,
  NewTopic,
  SpreadTopic,
  WithRates,
} from './admin/types/topics.ts';
export type { QuotaChange, Quotas } from './admin/types/quotas.ts';
export type { PrefixQuota, PrefixUsage, QuotaStatus } from '../model/prefix-quotas.ts';
export type { UserChange, Users } from './admin/types/users.ts';
export type { PartialOptions } from './arguments/options.ts';
export type {
  ClientConnection,
  ClientFilter,
  ConnectedClient,
  ConnectionName,
  ConsumedTopic,
} from '../model/clients.ts';
export type { BrokerSettings, Setting, SettingDifference } from '../model/settings.ts';
export type { AccessRule, RuleKey, UserInfo } from '../model/identity/access.ts';
export type { DeviceCounts, DeviceCredentials, DeviceInfo } from '../model/identity/devices.ts';
export type { AuditOutcome, AuditPage, AuditRecord } from '../model/identity/audit.ts';
export type { DiskUsage, TopicHolding } from '../model/disk-usage.ts';
export type { BrokerStatus } from '../model/brokers.ts';
export type { BrokerGroupInfo, BrokerInfo, ClusterView } from '../model/cluster.ts';
export type { DeadLetterQueue } from '../model/dead-letters.ts';
export type {
  GroupSettings,
  GroupSettingsChange,
  GroupStatus,
  GroupSummary,
  ResetQueue,
  RetryPolicy,
} from '../model/groups.ts';
export type { ClusterEvent, History, HistoryMeasure, HistoryQuery, HistorySeries } from '../model/history.ts';
export type { GroupMember, GroupMembers } from '../model/members.ts';
export type {
  MqttSession,
  MqttSessionDetails,
  MqttSessions,
  RetainedMessage,
  RetainedMessages,
} from '../model/mqtt/inspection.ts';
export type { BrokerGroupRemains, MoveSpace, RemainingBacklog, StoredPolicy } from '../model/remains.ts';
export type { MqttClientEvent, MqttLastEvents } from '../model/sessions/client-events.ts';
export type { Consumption, MessageTrace, TraceStep } from '../model/message/message-trace.ts';
export type { WhoAmI } from '../model/identity/subjects.ts';
export type { TopicConfig, TopicStatus, TopicType, TopicUpdate } from '../model/topics.ts';
export type { ExpiredFilter } from '../model/filter/group-filters.ts';
