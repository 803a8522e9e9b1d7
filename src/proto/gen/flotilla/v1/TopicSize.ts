// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

/**
 * The retained messages of a topic, and the bytes that they occupy in the log. Both are absent if the broker does not know them.
 */
export interface TopicSize {
  'name'?: (string);
  'messages'?: (number | string | Long);
  'bytes'?: (number | string | Long);
  '_messages'?: "messages";
  '_bytes'?: "bytes";
}

/**
 * The retained messages of a topic, and the bytes that they occupy in the log. Both are absent if the broker does not know them.
 */
export interface TopicSize__Output {
  'name': (string);
  'messages'?: (number);
  'bytes'?: (number);
  '_messages'?: "messages";
  '_bytes'?: "bytes";
}
