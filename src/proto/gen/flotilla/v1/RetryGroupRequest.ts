// Original file: proto/flotilla/v1/admin.proto

import type { RetryRange as _flotilla_v1_RetryRange, RetryRange__Output as _flotilla_v1_RetryRange__Output } from '../../flotilla/v1/RetryRange.ts';

export interface RetryGroupRequest {
  'group'?: (string);
  'topic'?: (string);
  'positions'?: (_flotilla_v1_RetryRange)[];
  'deadLetter'?: (boolean);
  /**
   * Includes the leases that were changed with ChangeInvisibleDuration, whose messages a consumer may still be processing.
   */
  'includeExtended'?: (boolean);
  'dryRun'?: (boolean);
}

export interface RetryGroupRequest__Output {
  'group': (string);
  'topic': (string);
  'positions': (_flotilla_v1_RetryRange__Output)[];
  'deadLetter': (boolean);
  /**
   * Includes the leases that were changed with ChangeInvisibleDuration, whose messages a consumer may still be processing.
   */
  'includeExtended': (boolean);
  'dryRun': (boolean);
}
