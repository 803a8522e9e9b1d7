/**
 * Everything that a front may import from the gateway and the layers below it. Classes that reach the cluster are exported only as
 * types, so a front can obtain their instances only from its `Gateway`. See docs/internals/adding-a-front.md.
 */
export type { AckEntry, AckRequest, AckResult, Delivery, Resolution, SendResult } from '../store/api.ts';
export { passwordCredentials, type Credentials } from './access/authenticator.ts';
export type { MqttRights } from './access/mqtt-rights.ts';
export { afterKeyFetch, type Presented } from './access/presented.ts';
export type { Authenticated } from './access/subjects/subject-authenticator.ts';
export type { ClusterChange } from './admin/changes.ts';
export type { ClusterQueries } from './admin/cluster-admin.ts';
export type { GroupAdmin } from './admin/group-admin.ts';
export {
  offsetDetails,
  redriveChange,
  redriveOneChange,
  resetChange,
  retryChange,
} from './admin/group-changes.ts';
export type { MemberService } from './admin/members.ts';
export type { Parts } from './admin/parts.ts';
export type { TopicAdmin } from './admin/topic-admin.ts';
export type { Details, Origin } from './audit/records.ts';
export { detachedLimits, operationLimits, type CallLimits, type Cancellation } from './call-limits.ts';
export type { Caller } from './caller.ts';
export { CancelSignal } from './cancel-signal.ts';
export type { ClassicBrokerGroup } from './classic/classic-caller.ts';
export type { ClientPeer } from './classic/client-reporter.ts';
export type { ClassicMembers } from './classic/members.ts';
export {
  classicGroupKey,
  classicTopicKey,
  classicTopicName,
  isToolGroup,
  queriedGroupKey,
  routedTopicKey,
  traceTopic,
} from './classic/names.ts';
export type { ClassicSend } from './classic/prepare.ts';
export type { QueueSend, QueueSent } from './classic/producer.ts';
export type { RetryFate } from './classic/retries.ts';
export type { RoutePart } from './classic/routes.ts';
export type { TrackedClient } from './clients/client-registry.ts';
export type { TransactionQuery } from './clients/publishers.ts';
export type { ClientStream } from './clients/sessions.ts';
export type { UnreadBytes } from './clients/unread-bytes.ts';
export type { Gateway } from './gateway.ts';
export type { GatewayLogger } from './logger.ts';
export { messageHandles } from '../model/message/message-handle.ts';
export type { Batch, Feed, FeedHost, FeedOptions } from './receive/feed.ts';
export type { ConsumerHost, HostedConsumer } from './receive/hosted-consumer.ts';
export type { PollCall } from './receive/long-poll.ts';
export { isRejection, type Lease, type Settlement, type Settlements } from './receive/settlements.ts';
export type { Subscription } from './receive/subscription.ts';
export type { Commit } from './send/commit.ts';
export { forRetry, type Sender } from './send/sender.ts';
export { workerLostCall, type SiblingCall, type Siblings } from './siblings.ts';
export type { DestinationStore } from './sessions/destination-store.ts';
export type { SessionRead, SessionStore } from './sessions/session-store.ts';
export { leasedMessages, type LeasedMessage } from './sessions/shared-consumer.ts';
export { limits } from './validate/limits.ts';
export { groupKey, shorten, topicKey, writtenName, type ResourceName } from './validate/names.ts';
export type { PreparedMessages } from './validate/prepare.ts';
export { checkClientId } from './validate/receive-options.ts';
export { Rejected, validated, type RejectReason } from './validate/rejected.ts';
export { WireReader } from './validate/wire-reader.ts';
export {
  advertisedBrokers,
  isReadable,
  mainLeaderOf,
  coversAllQueues,
  storeHostOf,
  topicInView,
} from './view/topics.ts';
export type { Unwatch } from './access/rights-watcher.ts';
export { Counts, isAtLimit } from '../store/quota.ts';
export { isWriteQueueRefusal } from '../store/leader/refusals.ts';
