// Original file: proto/flotilla/v1/admin.proto

import type { ListPage as _flotilla_v1_ListPage, ListPage__Output as _flotilla_v1_ListPage__Output } from '../../flotilla/v1/ListPage.ts';

export interface ClusterStatusRequest {
  'page'?: (_flotilla_v1_ListPage | null);
}

export interface ClusterStatusRequest__Output {
  'page': (_flotilla_v1_ListPage__Output | null);
}
