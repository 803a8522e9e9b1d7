// Original file: proto/flotilla/v1/admin.proto

import type { TopicSettings as _flotilla_v1_TopicSettings, TopicSettings__Output as _flotilla_v1_TopicSettings__Output } from '../../flotilla/v1/TopicSettings.ts';
import type { ListPage as _flotilla_v1_ListPage, ListPage__Output as _flotilla_v1_ListPage__Output } from '../../flotilla/v1/ListPage.ts';

export interface ListTopicsResponse {
  'topics'?: (_flotilla_v1_TopicSettings)[];
  /**
   * The broker groups that this response omits because they have no leader.
   */
  'missing'?: (string)[];
  'nextPage'?: (_flotilla_v1_ListPage | null);
}

export interface ListTopicsResponse__Output {
  'topics': (_flotilla_v1_TopicSettings__Output)[];
  /**
   * The broker groups that this response omits because they have no leader.
   */
  'missing': (string)[];
  'nextPage': (_flotilla_v1_ListPage__Output | null);
}
