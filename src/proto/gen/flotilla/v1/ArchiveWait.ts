// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

/**
 * Messages of one queue that a consumer group needs, but that the archive cannot provide.
 */
export interface ArchiveWait {
  'topic'?: (string);
  'queueId'?: (number);
  /**
   * The offset of the first such message.
   */
  'offset'?: (number | string | Long);
  'messages'?: (number | string | Long);
  /**
   * The offset to which a reset must move the queue to give these messages up.
   */
  'resetOffset'?: (number | string | Long);
  /**
   * "deferred" if the consumers have continued with later messages, "waits" if they will do so unless the archive recovers soon, and
   * "blocks" if the rest of the queue waits until it does.
   */
  'state'?: (string);
}

/**
 * Messages of one queue that a consumer group needs, but that the archive cannot provide.
 */
export interface ArchiveWait__Output {
  'topic': (string);
  'queueId': (number);
  /**
   * The offset of the first such message.
   */
  'offset': (number);
  'messages': (number);
  /**
   * The offset to which a reset must move the queue to give these messages up.
   */
  'resetOffset': (number);
  /**
   * "deferred" if the consumers have continued with later messages, "waits" if they will do so unless the archive recovers soon, and
   * "blocks" if the rest of the queue waits until it does.
   */
  'state': (string);
}
