// Original file: proto/flotilla/v1/admin.proto

import type { TopicSettings as _flotilla_v1_TopicSettings, TopicSettings__Output as _flotilla_v1_TopicSettings__Output } from '../../flotilla/v1/TopicSettings.ts';

export interface CreateTopicRequest {
  'topic'?: (_flotilla_v1_TopicSettings | null);
  /**
   * The broker groups for the topic: names, `all` or a count. If it is empty, the cluster chooses one group.
   */
  'brokerGroups'?: (string)[];
  /**
   * The fields of `topic`, in camel case, that hold defaults instead of the caller's choices. They are not compared with an
   * existing topic. If `type` is listed, the server chooses the type.
   */
  'omittedSettings'?: (string)[];
}

export interface CreateTopicRequest__Output {
  'topic': (_flotilla_v1_TopicSettings__Output | null);
  /**
   * The broker groups for the topic: names, `all` or a count. If it is empty, the cluster chooses one group.
   */
  'brokerGroups': (string)[];
  /**
   * The fields of `topic`, in camel case, that hold defaults instead of the caller's choices. They are not compared with an
   * existing topic. If `type` is listed, the server chooses the type.
   */
  'omittedSettings': (string)[];
}
