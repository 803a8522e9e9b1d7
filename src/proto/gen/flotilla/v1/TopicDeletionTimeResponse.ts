// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface TopicDeletionTimeResponse {
  /**
   * In ms since 1970, or 0 if the time is unknown or the topic had no archive.
   */
  'atMs'?: (number | string | Long);
}

export interface TopicDeletionTimeResponse__Output {
  /**
   * In ms since 1970, or 0 if the time is unknown or the topic had no archive.
   */
  'atMs': (number);
}
