// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface MqttClientEvent {
  'clientId'?: (string);
  'user'?: (string);
  'broker'?: (string);
  /**
   * The client's host:port, or empty if the leader ended the connection without its broker.
   */
  'address'?: (string);
  /**
   * A stable identifier, such as keepalive_timeout.
   */
  'reason'?: (string);
  'detail'?: (string);
  'atMs'?: (number | string | Long);
}

export interface MqttClientEvent__Output {
  'clientId': (string);
  'user': (string);
  'broker': (string);
  /**
   * The client's host:port, or empty if the leader ended the connection without its broker.
   */
  'address': (string);
  /**
   * A stable identifier, such as keepalive_timeout.
   */
  'reason': (string);
  'detail': (string);
  'atMs': (number);
}
