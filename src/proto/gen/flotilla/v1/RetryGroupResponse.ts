// Original file: proto/flotilla/v1/admin.proto

import type { ExtendedLease as _flotilla_v1_ExtendedLease, ExtendedLease__Output as _flotilla_v1_ExtendedLease__Output } from '../../flotilla/v1/ExtendedLease.ts';
import type { RetryRange as _flotilla_v1_RetryRange, RetryRange__Output as _flotilla_v1_RetryRange__Output } from '../../flotilla/v1/RetryRange.ts';
import type { Long } from '@grpc/proto-loader';

export interface RetryGroupResponse {
  /**
   * The number of messages that were made due or dead-lettered.
   */
  'messages'?: (number | string | Long);
  /**
   * The number of extended leases that were left unchanged, and the first 20 of them.
   */
  'extended'?: (number | string | Long);
  'extendedLeases'?: (_flotilla_v1_ExtendedLease)[];
  /**
   * The number of messages that were not dead-lettered, because they cannot be read at present.
   */
  'unreadable'?: (number | string | Long);
  'remaining'?: (_flotilla_v1_RetryRange)[];
}

export interface RetryGroupResponse__Output {
  /**
   * The number of messages that were made due or dead-lettered.
   */
  'messages': (number);
  /**
   * The number of extended leases that were left unchanged, and the first 20 of them.
   */
  'extended': (number);
  'extendedLeases': (_flotilla_v1_ExtendedLease__Output)[];
  /**
   * The number of messages that were not dead-lettered, because they cannot be read at present.
   */
  'unreadable': (number);
  'remaining': (_flotilla_v1_RetryRange__Output)[];
}
