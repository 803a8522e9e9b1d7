// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface ScanMessagesRequest {
  /**
   * Fields 1 to 8 have the same meaning as in SearchMessagesRequest, except that the topic is required.
   */
  'topic'?: (string);
  'messageId'?: (string);
  'key'?: (string);
  'tag'?: (string);
  'fromMs'?: (number | string | Long);
  'toMs'?: (number | string | Long);
  'max'?: (number);
  'after'?: (string);
  'newestFirst'?: (boolean);
  /**
   * An SQL92 condition on the properties and the tag, as in a consumer's filter.
   */
  'sql'?: (string);
  /**
   * Case-sensitive text that the decompressed body must contain. At most 1,024 bytes.
   */
  'text'?: (string);
  /**
   * The `latest` cursor from an earlier response. The scan then covers only newer messages.
   */
  'since'?: (string);
}

export interface ScanMessagesRequest__Output {
  /**
   * Fields 1 to 8 have the same meaning as in SearchMessagesRequest, except that the topic is required.
   */
  'topic': (string);
  'messageId': (string);
  'key': (string);
  'tag': (string);
  'fromMs': (number);
  'toMs': (number);
  'max': (number);
  'after': (string);
  'newestFirst': (boolean);
  /**
   * An SQL92 condition on the properties and the tag, as in a consumer's filter.
   */
  'sql': (string);
  /**
   * Case-sensitive text that the decompressed body must contain. At most 1,024 bytes.
   */
  'text': (string);
  /**
   * The `latest` cursor from an earlier response. The scan then covers only newer messages.
   */
  'since': (string);
}
