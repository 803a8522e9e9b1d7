// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface ArchiveStatus {
  'url'?: (string);
  /**
   * The age of the oldest committed entry that is not archived yet.
   */
  'lagMs'?: (number | string | Long);
  /**
   * The approximate size of the retained messages that have moved to the archive.
   */
  'bytes'?: (number | string | Long);
}

export interface ArchiveStatus__Output {
  'url': (string);
  /**
   * The age of the oldest committed entry that is not archived yet.
   */
  'lagMs': (number);
  /**
   * The approximate size of the retained messages that have moved to the archive.
   */
  'bytes': (number);
}
