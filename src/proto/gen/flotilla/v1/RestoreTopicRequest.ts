// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface RestoreTopicRequest {
  'name'?: (string);
  /**
   * The topic that receives the messages. The default is `name`.
   */
  'target'?: (string);
  /**
   * In ms since 1970. The exact time of a deletion selects the deleted topic's last state.
   */
  'atMs'?: (number | string | Long);
  /**
   * A random id of at most 64 characters. Calls with the same id share one search of the archive.
   */
  'run'?: (string);
  'dryRun'?: (boolean);
}

export interface RestoreTopicRequest__Output {
  'name': (string);
  /**
   * The topic that receives the messages. The default is `name`.
   */
  'target': (string);
  /**
   * In ms since 1970. The exact time of a deletion selects the deleted topic's last state.
   */
  'atMs': (number);
  /**
   * A random id of at most 64 characters. Calls with the same id share one search of the archive.
   */
  'run': (string);
  'dryRun': (boolean);
}
