// Original file: proto/flotilla/v1/admin.proto


export interface TopicSizesRequest {
  /**
   * Empty for all topics on which the caller has a right.
   */
  'topic'?: (string);
}

export interface TopicSizesRequest__Output {
  /**
   * Empty for all topics on which the caller has a right.
   */
  'topic': (string);
}
