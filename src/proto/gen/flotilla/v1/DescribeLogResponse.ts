// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface DescribeLogResponse {
  'cluster'?: (string);
  'group'?: (string);
  'segmentBytes'?: (number | string | Long);
  /**
   * Newest data format that the log may hold.
   */
  'format'?: (number);
  /**
   * The start of the log, and the identity of the state at that point.
   */
  'floor'?: (Buffer | Uint8Array | string);
  /**
   * Everything that was acknowledged before this request is at or below this index.
   */
  'endIndex'?: (number | string | Long);
  /**
   * Whether messages may have moved to an archive, in which case a backup does not contain them.
   */
  'hasArchive'?: (boolean);
}

export interface DescribeLogResponse__Output {
  'cluster': (string);
  'group': (string);
  'segmentBytes': (number);
  /**
   * Newest data format that the log may hold.
   */
  'format': (number);
  /**
   * The start of the log, and the identity of the state at that point.
   */
  'floor': (Buffer);
  /**
   * Everything that was acknowledged before this request is at or below this index.
   */
  'endIndex': (number);
  /**
   * Whether messages may have moved to an archive, in which case a backup does not contain them.
   */
  'hasArchive': (boolean);
}
