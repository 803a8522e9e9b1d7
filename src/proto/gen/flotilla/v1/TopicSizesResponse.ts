// Original file: proto/flotilla/v1/admin.proto

import type { TopicSize as _flotilla_v1_TopicSize, TopicSize__Output as _flotilla_v1_TopicSize__Output } from '../../flotilla/v1/TopicSize.ts';
import type { ListPage as _flotilla_v1_ListPage, ListPage__Output as _flotilla_v1_ListPage__Output } from '../../flotilla/v1/ListPage.ts';

export interface TopicSizesResponse {
  'topics'?: (_flotilla_v1_TopicSize)[];
  /**
   * Whether the broker is still counting. A later call then returns more sizes.
   */
  'isCounting'?: (boolean);
  'nextPage'?: (_flotilla_v1_ListPage | null);
}

export interface TopicSizesResponse__Output {
  'topics': (_flotilla_v1_TopicSize__Output)[];
  /**
   * Whether the broker is still counting. A later call then returns more sizes.
   */
  'isCounting': (boolean);
  'nextPage': (_flotilla_v1_ListPage__Output | null);
}
