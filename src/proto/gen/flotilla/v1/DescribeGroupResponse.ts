// Original file: proto/flotilla/v1/admin.proto

import type { GroupQueue as _flotilla_v1_GroupQueue, GroupQueue__Output as _flotilla_v1_GroupQueue__Output } from '../../flotilla/v1/GroupQueue.ts';
import type { GroupSubscription as _flotilla_v1_GroupSubscription, GroupSubscription__Output as _flotilla_v1_GroupSubscription__Output } from '../../flotilla/v1/GroupSubscription.ts';
import type { GroupSettings as _flotilla_v1_GroupSettings, GroupSettings__Output as _flotilla_v1_GroupSettings__Output } from '../../flotilla/v1/GroupSettings.ts';
import type { QueueStall as _flotilla_v1_QueueStall, QueueStall__Output as _flotilla_v1_QueueStall__Output } from '../../flotilla/v1/QueueStall.ts';
import type { ReachedLimit as _flotilla_v1_ReachedLimit, ReachedLimit__Output as _flotilla_v1_ReachedLimit__Output } from '../../flotilla/v1/ReachedLimit.ts';
import type { ArchiveWait as _flotilla_v1_ArchiveWait, ArchiveWait__Output as _flotilla_v1_ArchiveWait__Output } from '../../flotilla/v1/ArchiveWait.ts';

export interface DescribeGroupResponse {
  'group'?: (string);
  'queues'?: (_flotilla_v1_GroupQueue)[];
  /**
   * The subscriptions of the group's live clients.
   */
  'subscriptions'?: (_flotilla_v1_GroupSubscription)[];
  'settings'?: (_flotilla_v1_GroupSettings | null);
  'missing'?: (string)[];
  /**
   * The queues in which messages are being retried or are overdue.
   */
  'stalls'?: (_flotilla_v1_QueueStall)[];
  /**
   * False if `stalls` is unknown, because the server or a leader runs an older release.
   */
  'knowsStalls'?: (boolean);
  'limits'?: (_flotilla_v1_ReachedLimit)[];
  'archiveWaits'?: (_flotilla_v1_ArchiveWait)[];
}

export interface DescribeGroupResponse__Output {
  'group': (string);
  'queues': (_flotilla_v1_GroupQueue__Output)[];
  /**
   * The subscriptions of the group's live clients.
   */
  'subscriptions': (_flotilla_v1_GroupSubscription__Output)[];
  'settings': (_flotilla_v1_GroupSettings__Output | null);
  'missing': (string)[];
  /**
   * The queues in which messages are being retried or are overdue.
   */
  'stalls': (_flotilla_v1_QueueStall__Output)[];
  /**
   * False if `stalls` is unknown, because the server or a leader runs an older release.
   */
  'knowsStalls': (boolean);
  'limits': (_flotilla_v1_ReachedLimit__Output)[];
  'archiveWaits': (_flotilla_v1_ArchiveWait__Output)[];
}
