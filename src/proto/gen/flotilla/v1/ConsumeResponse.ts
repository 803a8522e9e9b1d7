// Original file: proto/flotilla/v1/consume.proto

import type { Delivery as _flotilla_v1_Delivery, Delivery__Output as _flotilla_v1_Delivery__Output } from '../../flotilla/v1/Delivery.ts';
import type { Settled as _flotilla_v1_Settled, Settled__Output as _flotilla_v1_Settled__Output } from '../../flotilla/v1/Settled.ts';
import type { Long } from '@grpc/proto-loader';

export interface ConsumeResponse {
  'deliveries'?: (_flotilla_v1_Delivery)[];
  'settled'?: (_flotilla_v1_Settled)[];
  /**
   * Confirms `stop`: no more deliveries follow.
   */
  'stopped'?: (boolean);
  /**
   * The number of the batch that this response completes, starting at 1.
   */
  'batch'?: (number | string | Long);
  /**
   * The client address of the leader that stores most of the topic's messages, where a stream avoids forwarding. Other servers
   * send it every few seconds.
   */
  'leader'?: (string);
  /**
   * A problem that the client should log, such as messages that the consumer group's other filters have skipped.
   */
  'warning'?: (string);
}

export interface ConsumeResponse__Output {
  'deliveries': (_flotilla_v1_Delivery__Output)[];
  'settled': (_flotilla_v1_Settled__Output)[];
  /**
   * Confirms `stop`: no more deliveries follow.
   */
  'stopped': (boolean);
  /**
   * The number of the batch that this response completes, starting at 1.
   */
  'batch': (number);
  /**
   * The client address of the leader that stores most of the topic's messages, where a stream avoids forwarding. Other servers
   * send it every few seconds.
   */
  'leader': (string);
  /**
   * A problem that the client should log, such as messages that the consumer group's other filters have skipped.
   */
  'warning': (string);
}
