// Original file: proto/flotilla/v1/admin.proto

import type { Seeding as _flotilla_v1_Seeding, Seeding__Output as _flotilla_v1_Seeding__Output } from '../../flotilla/v1/Seeding.ts';
import type { SendLatency as _flotilla_v1_SendLatency, SendLatency__Output as _flotilla_v1_SendLatency__Output } from '../../flotilla/v1/SendLatency.ts';
import type { BusyClients as _flotilla_v1_BusyClients, BusyClients__Output as _flotilla_v1_BusyClients__Output } from '../../flotilla/v1/BusyClients.ts';
import type { Diagnostics as _flotilla_v1_Diagnostics, Diagnostics__Output as _flotilla_v1_Diagnostics__Output } from '../../flotilla/v1/Diagnostics.ts';
import type { DiskUsage as _flotilla_v1_DiskUsage, DiskUsage__Output as _flotilla_v1_DiskUsage__Output } from '../../flotilla/v1/DiskUsage.ts';
import type { ArchiveStatus as _flotilla_v1_ArchiveStatus, ArchiveStatus__Output as _flotilla_v1_ArchiveStatus__Output } from '../../flotilla/v1/ArchiveStatus.ts';
import type { Long } from '@grpc/proto-loader';

export interface BrokerStatusResponse {
  'name'?: (string);
  'group'?: (string);
  /**
   * follower, preCandidate, candidate or leader.
   */
  'role'?: (string);
  'term'?: (number | string | Long);
  /**
   * Empty if the leader is unknown.
   */
  'leader'?: (string);
  'lastIndex'?: (number | string | Long);
  'durableIndex'?: (number | string | Long);
  'commitIndex'?: (number | string | Long);
  'appliedIndex'?: (number | string | Long);
  /**
   * Index just before the first retained entry.
   */
  'floorIndex'?: (number | string | Long);
  /**
   * fsync or page-cache.
   */
  'durability'?: (string);
  'ready'?: (boolean);
  /**
   * The snapshot transfer in progress, if the broker is behind the leader's floor.
   */
  'seeding'?: (_flotilla_v1_Seeding | null);
  /**
   * The broker started with damaged entries that are not repaired yet, so it cannot become the leader.
   */
  'faulty'?: (boolean);
  /**
   * The number of entry ranges that are currently damaged on its disk.
   */
  'damagedRanges'?: (number);
  /**
   * voter, learner, none or removed.
   */
  'membership'?: (string);
  /**
   * What is wrong with this replica, one sentence each.
   */
  'problems'?: (string)[];
  /**
   * The program version. It is empty in older releases, which report neither this field nor the following ones.
   */
  'version'?: (string);
  /**
   * When the process started, in ms since 1970.
   */
  'startedAtMs'?: (number | string | Long);
  /**
   * The usage of the data disk, rounded up, or 0 if it is unknown.
   */
  'diskUsedPercent'?: (number);
  /**
   * The broker's clock when it responded, in ms since 1970, or 0 if it is not reported.
   */
  'clockMs'?: (number | string | Long);
  /**
   * The latency of the sends in the last 5 to 10 seconds. It is absent if there were none.
   */
  'sendLatency'?: (_flotilla_v1_SendLatency | null);
  /**
   * Absent in older releases.
   */
  'clients'?: (_flotilla_v1_BusyClients | null);
  /**
   * Absent in older releases.
   */
  'diagnostics'?: (_flotilla_v1_Diagnostics | null);
  /**
   * Absent in older releases.
   */
  'disk'?: (_flotilla_v1_DiskUsage | null);
  /**
   * How far the leader's store times are ahead of the clock, if the data format is too old to correct them. Otherwise 0.
   */
  'storeTimeLeadMs'?: (number | string | Long);
  /**
   * Only a leader with an archive reports it.
   */
  'archive'?: (_flotilla_v1_ArchiveStatus | null);
  /**
   * Early warnings that do not fail a health check, one sentence each.
   */
  'notices'?: (string)[];
}

export interface BrokerStatusResponse__Output {
  'name': (string);
  'group': (string);
  /**
   * follower, preCandidate, candidate or leader.
   */
  'role': (string);
  'term': (number);
  /**
   * Empty if the leader is unknown.
   */
  'leader': (string);
  'lastIndex': (number);
  'durableIndex': (number);
  'commitIndex': (number);
  'appliedIndex': (number);
  /**
   * Index just before the first retained entry.
   */
  'floorIndex': (number);
  /**
   * fsync or page-cache.
   */
  'durability': (string);
  'ready': (boolean);
  /**
   * The snapshot transfer in progress, if the broker is behind the leader's floor.
   */
  'seeding': (_flotilla_v1_Seeding__Output | null);
  /**
   * The broker started with damaged entries that are not repaired yet, so it cannot become the leader.
   */
  'faulty': (boolean);
  /**
   * The number of entry ranges that are currently damaged on its disk.
   */
  'damagedRanges': (number);
  /**
   * voter, learner, none or removed.
   */
  'membership': (string);
  /**
   * What is wrong with this replica, one sentence each.
   */
  'problems': (string)[];
  /**
   * The program version. It is empty in older releases, which report neither this field nor the following ones.
   */
  'version': (string);
  /**
   * When the process started, in ms since 1970.
   */
  'startedAtMs': (number);
  /**
   * The usage of the data disk, rounded up, or 0 if it is unknown.
   */
  'diskUsedPercent': (number);
  /**
   * The broker's clock when it responded, in ms since 1970, or 0 if it is not reported.
   */
  'clockMs': (number);
  /**
   * The latency of the sends in the last 5 to 10 seconds. It is absent if there were none.
   */
  'sendLatency': (_flotilla_v1_SendLatency__Output | null);
  /**
   * Absent in older releases.
   */
  'clients': (_flotilla_v1_BusyClients__Output | null);
  /**
   * Absent in older releases.
   */
  'diagnostics': (_flotilla_v1_Diagnostics__Output | null);
  /**
   * Absent in older releases.
   */
  'disk': (_flotilla_v1_DiskUsage__Output | null);
  /**
   * How far the leader's store times are ahead of the clock, if the data format is too old to correct them. Otherwise 0.
   */
  'storeTimeLeadMs': (number);
  /**
   * Only a leader with an archive reports it.
   */
  'archive': (_flotilla_v1_ArchiveStatus__Output | null);
  /**
   * Early warnings that do not fail a health check, one sentence each.
   */
  'notices': (string)[];
}
