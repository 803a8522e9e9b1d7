// Original file: proto/flotilla/v1/admin.proto


export interface DescribeTopicRequest {
  'name'?: (string);
  /**
   * See ListTopicsRequest.partial. It applies if the topic spans several broker groups and at least one has a leader.
   */
  'partial'?: (boolean);
}

export interface DescribeTopicRequest__Output {
  'name': (string);
  /**
   * See ListTopicsRequest.partial. It applies if the topic spans several broker groups and at least one has a leader.
   */
  'partial': (boolean);
}
