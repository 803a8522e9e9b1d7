// Original file: proto/flotilla/v1/admin.proto


export interface ListDelayedMessagesRequest {
  'topic'?: (string);
  /**
   * At most 1,000. 0 means 100.
   */
  'max'?: (number);
  /**
   * The `next` cursor from the previous response.
   */
  'after'?: (string);
}

export interface ListDelayedMessagesRequest__Output {
  'topic': (string);
  /**
   * At most 1,000. 0 means 100.
   */
  'max': (number);
  /**
   * The `next` cursor from the previous response.
   */
  'after': (string);
}
