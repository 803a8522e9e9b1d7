// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

/**
 * The offsets [from, to) of a queue.
 */
export interface RetryRange {
  'queueId'?: (number);
  'from'?: (number | string | Long);
  'to'?: (number | string | Long);
  /**
   * It is 0 in the first call. The server sets it, so that later calls ignore the messages that have failed since.
   */
  'generation'?: (number | string | Long);
}

/**
 * The offsets [from, to) of a queue.
 */
export interface RetryRange__Output {
  'queueId': (number);
  'from': (number);
  'to': (number);
  /**
   * It is 0 in the first call. The server sets it, so that later calls ignore the messages that have failed since.
   */
  'generation': (number);
}
