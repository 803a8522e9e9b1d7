// Original file: proto/flotilla/v1/namesrv.proto

import type { Long } from '@grpc/proto-loader';

/**
 * Identifies the registering broker. It does not change during a stream.
 */
export interface BrokerIdentity {
  'cluster'?: (string);
  'group'?: (string);
  'broker'?: (string);
  /**
   * host:port.
   */
  'clientAddress'?: (string);
  /**
   * host:port.
   */
  'peerAddress'?: (string);
  /**
   * The broker's messages.maxDelay, which the NameServer applies to the sends that it forwards. Absent if it has its default.
   */
  'maxDelayMs'?: (number | string | Long);
  '_maxDelayMs'?: "maxDelayMs";
}

/**
 * Identifies the registering broker. It does not change during a stream.
 */
export interface BrokerIdentity__Output {
  'cluster': (string);
  'group': (string);
  'broker': (string);
  /**
   * host:port.
   */
  'clientAddress': (string);
  /**
   * host:port.
   */
  'peerAddress': (string);
  /**
   * The broker's messages.maxDelay, which the NameServer applies to the sends that it forwards. Absent if it has its default.
   */
  'maxDelayMs'?: (number);
  '_maxDelayMs'?: "maxDelayMs";
}
