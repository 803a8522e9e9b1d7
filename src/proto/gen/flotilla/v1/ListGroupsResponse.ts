// Original file: proto/flotilla/v1/admin.proto

import type { GroupSummary as _flotilla_v1_GroupSummary, GroupSummary__Output as _flotilla_v1_GroupSummary__Output } from '../../flotilla/v1/GroupSummary.ts';
import type { ListPage as _flotilla_v1_ListPage, ListPage__Output as _flotilla_v1_ListPage__Output } from '../../flotilla/v1/ListPage.ts';

export interface ListGroupsResponse {
  'groups'?: (_flotilla_v1_GroupSummary)[];
  'missing'?: (string)[];
  'nextPage'?: (_flotilla_v1_ListPage | null);
}

export interface ListGroupsResponse__Output {
  'groups': (_flotilla_v1_GroupSummary__Output)[];
  'missing': (string)[];
  'nextPage': (_flotilla_v1_ListPage__Output | null);
}
