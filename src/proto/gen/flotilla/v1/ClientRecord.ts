// Original file: proto/flotilla/v1/admin.proto

import type { ConsumedTopic as _flotilla_v1_ConsumedTopic, ConsumedTopic__Output as _flotilla_v1_ConsumedTopic__Output } from '../../flotilla/v1/ConsumedTopic.ts';
import type { Long } from '@grpc/proto-loader';

/**
 * One stream or connection of a client. A client can have several records.
 */
export interface ClientRecord {
  'id'?: (string);
  /**
   * flotilla, grpc or classic.
   */
  'protocol'?: (string);
  /**
   * The client library and its version. Empty if the client does not report them.
   */
  'library'?: (string);
  'version'?: (string);
  /**
   * The client's host:port as the server sees it.
   */
  'address'?: (string);
  /**
   * Empty if authentication is disabled.
   */
  'user'?: (string);
  /**
   * In ms since 1970.
   */
  'sinceMs'?: (number | string | Long);
  'produces'?: (string)[];
  'consumes'?: (_flotilla_v1_ConsumedTopic)[];
  /**
   * Whether `produces` or `consumes` is incomplete, because the client uses more topics than the server records.
   */
  'producesMore'?: (boolean);
  'consumesMore'?: (boolean);
  /**
   * The subject of the client's token or certificate, or empty.
   */
  'subject'?: (string);
  /**
   * Whether the client authenticated with a secret key that has since been replaced or removed.
   */
  'usesOldSecret'?: (boolean);
}

/**
 * One stream or connection of a client. A client can have several records.
 */
export interface ClientRecord__Output {
  'id': (string);
  /**
   * flotilla, grpc or classic.
   */
  'protocol': (string);
  /**
   * The client library and its version. Empty if the client does not report them.
   */
  'library': (string);
  'version': (string);
  /**
   * The client's host:port as the server sees it.
   */
  'address': (string);
  /**
   * Empty if authentication is disabled.
   */
  'user': (string);
  /**
   * In ms since 1970.
   */
  'sinceMs': (number);
  'produces': (string)[];
  'consumes': (_flotilla_v1_ConsumedTopic__Output)[];
  /**
   * Whether `produces` or `consumes` is incomplete, because the client uses more topics than the server records.
   */
  'producesMore': (boolean);
  'consumesMore': (boolean);
  /**
   * The subject of the client's token or certificate, or empty.
   */
  'subject': (string);
  /**
   * Whether the client authenticated with a secret key that has since been replaced or removed.
   */
  'usesOldSecret': (boolean);
}
