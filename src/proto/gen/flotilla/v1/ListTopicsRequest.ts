// Original file: proto/flotilla/v1/admin.proto

import type { ListPage as _flotilla_v1_ListPage, ListPage__Output as _flotilla_v1_ListPage__Output } from '../../flotilla/v1/ListPage.ts';

export interface ListTopicsRequest {
  /**
   * Omits the broker groups that have no leader. Otherwise the call waits for them, and then fails with NO_LEADER.
   */
  'partial'?: (boolean);
  'page'?: (_flotilla_v1_ListPage | null);
}

export interface ListTopicsRequest__Output {
  /**
   * Omits the broker groups that have no leader. Otherwise the call waits for them, and then fails with NO_LEADER.
   */
  'partial': (boolean);
  'page': (_flotilla_v1_ListPage__Output | null);
}
