// Original file: proto/flotilla/v1/admin.proto

import type { HistorySeries as _flotilla_v1_HistorySeries, HistorySeries__Output as _flotilla_v1_HistorySeries__Output } from '../../flotilla/v1/HistorySeries.ts';
import type { HistoryEvent as _flotilla_v1_HistoryEvent, HistoryEvent__Output as _flotilla_v1_HistoryEvent__Output } from '../../flotilla/v1/HistoryEvent.ts';
import type { HistoryBrokerGroup as _flotilla_v1_HistoryBrokerGroup, HistoryBrokerGroup__Output as _flotilla_v1_HistoryBrokerGroup__Output } from '../../flotilla/v1/HistoryBrokerGroup.ts';
import type { Long } from '@grpc/proto-loader';

/**
 * A step is a time in milliseconds since 1970, divided by 10,000. Values are little-endian 32-bit floats, one for each step up to
 * last_step. NaN is an unknown value.
 */
export interface HistoryResponse {
  'broker'?: (string);
  'brokerGroup'?: (string);
  'lastStep'?: (number | string | Long);
  /**
   * One byte for each step: 0 if the broker has no valid sample, 1 if it took the sample as a follower, and 2 as the leader.
   */
  'sources'?: (Buffer | Uint8Array | string);
  'series'?: (_flotilla_v1_HistorySeries)[];
  /**
   * The lag of any topic or consumer group that has no series: 0 where none of them had lag, and otherwise NaN.
   */
  'unlistedLag'?: (Buffer | Uint8Array | string);
  'events'?: (_flotilla_v1_HistoryEvent)[];
  'brokerGroups'?: (_flotilla_v1_HistoryBrokerGroup)[];
  /**
   * Whether the broker knows the requested topic or consumer group, or has samples of it.
   */
  'isKnown'?: (boolean);
}

/**
 * A step is a time in milliseconds since 1970, divided by 10,000. Values are little-endian 32-bit floats, one for each step up to
 * last_step. NaN is an unknown value.
 */
export interface HistoryResponse__Output {
  'broker': (string);
  'brokerGroup': (string);
  'lastStep': (number);
  /**
   * One byte for each step: 0 if the broker has no valid sample, 1 if it took the sample as a follower, and 2 as the leader.
   */
  'sources': (Buffer);
  'series': (_flotilla_v1_HistorySeries__Output)[];
  /**
   * The lag of any topic or consumer group that has no series: 0 where none of them had lag, and otherwise NaN.
   */
  'unlistedLag': (Buffer);
  'events': (_flotilla_v1_HistoryEvent__Output)[];
  'brokerGroups': (_flotilla_v1_HistoryBrokerGroup__Output)[];
  /**
   * Whether the broker knows the requested topic or consumer group, or has samples of it.
   */
  'isKnown': (boolean);
}
