// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

/**
 * The messages of the queue `from` have moved to the queue `to` of another broker group, and their offsets have grown by `shift`.
 */
export interface QueueAlias {
  'from'?: (number);
  'to'?: (number);
  'shift'?: (number | string | Long);
}

/**
 * The messages of the queue `from` have moved to the queue `to` of another broker group, and their offsets have grown by `shift`.
 */
export interface QueueAlias__Output {
  'from': (number);
  'to': (number);
  'shift': (number);
}
