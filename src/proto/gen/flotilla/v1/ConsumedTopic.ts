// Original file: proto/flotilla/v1/admin.proto


export interface ConsumedTopic {
  'topic'?: (string);
  /**
   * Empty if the client reads without a consumer group.
   */
  'group'?: (string);
}

export interface ConsumedTopic__Output {
  'topic': (string);
  /**
   * Empty if the client reads without a consumer group.
   */
  'group': (string);
}
