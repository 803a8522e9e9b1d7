// Original file: proto/flotilla/v1/admin.proto


/**
 * A limit that keeps a consumer group from receiving the new messages of a queue.
 */
export interface ReachedLimit {
  'topic'?: (string);
  'queueId'?: (number);
  /**
   * The limit's configuration key, or the consumer group's setting: max-delivery-rate or max-in-flight.
   */
  'key'?: (string);
}

/**
 * A limit that keeps a consumer group from receiving the new messages of a queue.
 */
export interface ReachedLimit__Output {
  'topic': (string);
  'queueId': (number);
  /**
   * The limit's configuration key, or the consumer group's setting: max-delivery-rate or max-in-flight.
   */
  'key': (string);
}
