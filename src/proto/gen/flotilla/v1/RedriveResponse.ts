// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface RedriveResponse {
  'moved'?: (number);
  /**
   * The number of dead letters that could not be moved. `problem` gives the reason for the last one.
   */
  'skipped'?: (number);
  /**
   * The offset at which to resume. It equals `until` if nothing remains.
   */
  'next'?: (number | string | Long);
  'problem'?: (string);
  /**
   * Whether only the dead letters' own consumer group receives the messages. It is always false before data format 8.
   */
  'isGroupOnly'?: (boolean);
}

export interface RedriveResponse__Output {
  'moved': (number);
  /**
   * The number of dead letters that could not be moved. `problem` gives the reason for the last one.
   */
  'skipped': (number);
  /**
   * The offset at which to resume. It equals `until` if nothing remains.
   */
  'next': (number);
  'problem': (string);
  /**
   * Whether only the dead letters' own consumer group receives the messages. It is always false before data format 8.
   */
  'isGroupOnly': (boolean);
}
