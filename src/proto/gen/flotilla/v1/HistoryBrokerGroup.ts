// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

/**
 * The steps in which the responding broker knew of a broker group.
 */
export interface HistoryBrokerGroup {
  'name'?: (string);
  'firstStep'?: (number | string | Long);
  'lastStep'?: (number | string | Long);
}

/**
 * The steps in which the responding broker knew of a broker group.
 */
export interface HistoryBrokerGroup__Output {
  'name': (string);
  'firstStep': (number);
  'lastStep': (number);
}
