// Original file: proto/flotilla/v1/admin.proto

import type { ImportedMessage as _flotilla_v1_ImportedMessage, ImportedMessage__Output as _flotilla_v1_ImportedMessage__Output } from '../../flotilla/v1/ImportedMessage.ts';
import type { Long } from '@grpc/proto-loader';

export interface ImportMessagesRequest {
  /**
   * A NORMAL, MIXED, MIXED_FIFO or PRIORITY topic.
   * With the mode append, it may also be the retry topic or the dead-letter topic of a consumer group.
   */
  'topic'?: (string);
  /**
   * Ignored for a retry topic and a dead-letter topic.
   */
  'queueId'?: (number);
  /**
   * exact: stores the messages atomically, and fails with POSITION_INVALID unless the queue ends at `offset`.
   * append: stores the messages at the end of the queue, except those whose `source` is in the deduplication window.
   * begin: makes the queue start at `offset` if it has had no message and ends below that offset, and otherwise changes nothing.
   * This mode takes no messages, and the topic's permission must be NONE.
   */
  'mode'?: (string);
  /**
   * At most 2^48.
   */
  'offset'?: (number | string | Long);
  /**
   * If set, the mode exact also fails with CHANGE_REFUSED if the message before `offset` is still stored and has another id.
   */
  'previousId'?: (string);
  /**
   * At most 1024 messages.
   */
  'messages'?: (_flotilla_v1_ImportedMessage)[];
}

export interface ImportMessagesRequest__Output {
  /**
   * A NORMAL, MIXED, MIXED_FIFO or PRIORITY topic.
   * With the mode append, it may also be the retry topic or the dead-letter topic of a consumer group.
   */
  'topic': (string);
  /**
   * Ignored for a retry topic and a dead-letter topic.
   */
  'queueId': (number);
  /**
   * exact: stores the messages atomically, and fails with POSITION_INVALID unless the queue ends at `offset`.
   * append: stores the messages at the end of the queue, except those whose `source` is in the deduplication window.
   * begin: makes the queue start at `offset` if it has had no message and ends below that offset, and otherwise changes nothing.
   * This mode takes no messages, and the topic's permission must be NONE.
   */
  'mode': (string);
  /**
   * At most 2^48.
   */
  'offset': (number);
  /**
   * If set, the mode exact also fails with CHANGE_REFUSED if the message before `offset` is still stored and has another id.
   */
  'previousId': (string);
  /**
   * At most 1024 messages.
   */
  'messages': (_flotilla_v1_ImportedMessage__Output)[];
}
