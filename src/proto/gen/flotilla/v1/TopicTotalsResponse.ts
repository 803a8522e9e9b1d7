// Original file: proto/flotilla/v1/admin.proto

import type { TopicTotal as _flotilla_v1_TopicTotal, TopicTotal__Output as _flotilla_v1_TopicTotal__Output } from '../../flotilla/v1/TopicTotal.ts';
import type { ListPage as _flotilla_v1_ListPage, ListPage__Output as _flotilla_v1_ListPage__Output } from '../../flotilla/v1/ListPage.ts';

export interface TopicTotalsResponse {
  'topics'?: (_flotilla_v1_TopicTotal)[];
  'nextPage'?: (_flotilla_v1_ListPage | null);
}

export interface TopicTotalsResponse__Output {
  'topics': (_flotilla_v1_TopicTotal__Output)[];
  'nextPage': (_flotilla_v1_ListPage__Output | null);
}
