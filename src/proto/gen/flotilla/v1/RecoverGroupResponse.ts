// Original file: proto/flotilla/v1/admin.proto

import type { RecoveryVoter as _flotilla_v1_RecoveryVoter, RecoveryVoter__Output as _flotilla_v1_RecoveryVoter__Output } from '../../flotilla/v1/RecoveryVoter.ts';
import type { Long } from '@grpc/proto-loader';

export interface RecoverGroupResponse {
  'broker'?: (string);
  /**
   * The last entry in its log. The most complete log has the highest term, and then the highest index.
   */
  'lastIndex'?: (number | string | Long);
  'lastTerm'?: (number | string | Long);
  'durableIndex'?: (number | string | Long);
  /**
   * The highest commit index that a leader has announced to the broker since it started.
   */
  'announcedIndex'?: (number | string | Long);
  /**
   * When its last entry was stored, in ms since 1970, or 0 if it has none.
   */
  'newestMs'?: (number | string | Long);
  'voters'?: (_flotilla_v1_RecoveryVoter)[];
  /**
   * Why the broker cannot continue alone, or empty if it can.
   */
  'obstacle'?: (string);
  /**
   * The broker's site, or empty if the group's data format does not store sites.
   */
  'site'?: (string);
  /**
   * The archive that the recovery takes over, or empty if there is none.
   */
  'archiveUrl'?: (string);
}

export interface RecoverGroupResponse__Output {
  'broker': (string);
  /**
   * The last entry in its log. The most complete log has the highest term, and then the highest index.
   */
  'lastIndex': (number);
  'lastTerm': (number);
  'durableIndex': (number);
  /**
   * The highest commit index that a leader has announced to the broker since it started.
   */
  'announcedIndex': (number);
  /**
   * When its last entry was stored, in ms since 1970, or 0 if it has none.
   */
  'newestMs': (number);
  'voters': (_flotilla_v1_RecoveryVoter__Output)[];
  /**
   * Why the broker cannot continue alone, or empty if it can.
   */
  'obstacle': (string);
  /**
   * The broker's site, or empty if the group's data format does not store sites.
   */
  'site': (string);
  /**
   * The archive that the recovery takes over, or empty if there is none.
   */
  'archiveUrl': (string);
}
