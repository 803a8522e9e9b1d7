// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

/**
 * A filter that is empty or 0 matches every record.
 */
export interface ListAuditRecordsRequest {
  'user'?: (string);
  /**
   * An action such as topic.delete, or a family of actions such as topic.
   */
  'action'?: (string);
  /**
   * A resource such as topic:orders, or a name such as orders. A trailing * matches any suffix.
   */
  'resource'?: (string);
  /**
   * done, refused or unknown.
   */
  'outcome'?: (string);
  /**
   * The records' times lie in [since_ms, until_ms), in ms since 1970.
   */
  'sinceMs'?: (number | string | Long);
  'untilMs'?: (number | string | Long);
  /**
   * The `next` of the previous page.
   */
  'before'?: (string);
  /**
   * From 1 to 1000.
   */
  'limit'?: (number);
  /**
   * If set, broker groups that have no leader are skipped and listed in `missing`.
   */
  'partial'?: (boolean);
  /**
   * The subject of a token or certificate. A trailing * matches any suffix.
   */
  'subject'?: (string);
}

/**
 * A filter that is empty or 0 matches every record.
 */
export interface ListAuditRecordsRequest__Output {
  'user': (string);
  /**
   * An action such as topic.delete, or a family of actions such as topic.
   */
  'action': (string);
  /**
   * A resource such as topic:orders, or a name such as orders. A trailing * matches any suffix.
   */
  'resource': (string);
  /**
   * done, refused or unknown.
   */
  'outcome': (string);
  /**
   * The records' times lie in [since_ms, until_ms), in ms since 1970.
   */
  'sinceMs': (number);
  'untilMs': (number);
  /**
   * The `next` of the previous page.
   */
  'before': (string);
  /**
   * From 1 to 1000.
   */
  'limit': (number);
  /**
   * If set, broker groups that have no leader are skipped and listed in `missing`.
   */
  'partial': (boolean);
  /**
   * The subject of a token or certificate. A trailing * matches any suffix.
   */
  'subject': (string);
}
