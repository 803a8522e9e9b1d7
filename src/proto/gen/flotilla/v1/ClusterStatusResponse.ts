// Original file: proto/flotilla/v1/admin.proto

import type { BrokerGroup as _flotilla_v1_BrokerGroup, BrokerGroup__Output as _flotilla_v1_BrokerGroup__Output } from '../../flotilla/v1/BrokerGroup.ts';
import type { ListPage as _flotilla_v1_ListPage, ListPage__Output as _flotilla_v1_ListPage__Output } from '../../flotilla/v1/ListPage.ts';

export interface ClusterStatusResponse {
  'clusterName'?: (string);
  'groups'?: (_flotilla_v1_BrokerGroup)[];
  'nextPage'?: (_flotilla_v1_ListPage | null);
}

export interface ClusterStatusResponse__Output {
  'clusterName': (string);
  'groups': (_flotilla_v1_BrokerGroup__Output)[];
  'nextPage': (_flotilla_v1_ListPage__Output | null);
}
