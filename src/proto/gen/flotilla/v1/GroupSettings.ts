// Original file: proto/flotilla/v1/admin.proto

import type { ExponentialRetry as _flotilla_v1_ExponentialRetry, ExponentialRetry__Output as _flotilla_v1_ExponentialRetry__Output } from '../../flotilla/v1/ExponentialRetry.ts';
import type { Long } from '@grpc/proto-loader';

export interface GroupSettings {
  /**
   * The maximum number of deliveries, after which a message moves to the dead-letter topic.
   */
  'maxAttempts'?: (number);
  /**
   * The delay after each delivery, in order. The last one repeats. If the list is empty, exponential_retry applies.
   */
  'retryDelaysMs'?: (number | string | Long)[];
  'exponentialRetry'?: (_flotilla_v1_ExponentialRetry | null);
  /**
   * Where the group starts on a topic that it has not consumed before: earliest or latest.
   */
  'consumeFrom'?: (string);
  /**
   * How long pending dead letters are kept. 0 selects the default, and infinity keeps them forever.
   * SetGroup keeps the current value of this field and the following ones if they are absent.
   */
  'deadLetterRetentionMs'?: (number | string);
  /**
   * How long the group may have no consumer on a topic before it loses its offsets there. 0 selects the default, and infinity means never.
   */
  'idleExpiryMs'?: (number | string);
  /**
   * If true, the group's consumers receive no messages.
   */
  'paused'?: (boolean);
  /**
   * The maximum number of deliveries per second to all consumers together, or 0 for no limit.
   */
  'maxDeliveryRate'?: (number | string | Long);
  /**
   * The maximum number of messages that all consumers together may hold, or 0 for no limit.
   */
  'maxInFlight'?: (number | string | Long);
  '_deadLetterRetentionMs'?: "deadLetterRetentionMs";
  '_idleExpiryMs'?: "idleExpiryMs";
  '_paused'?: "paused";
  '_maxDeliveryRate'?: "maxDeliveryRate";
  '_maxInFlight'?: "maxInFlight";
}

export interface GroupSettings__Output {
  /**
   * The maximum number of deliveries, after which a message moves to the dead-letter topic.
   */
  'maxAttempts': (number);
  /**
   * The delay after each delivery, in order. The last one repeats. If the list is empty, exponential_retry applies.
   */
  'retryDelaysMs': (number)[];
  'exponentialRetry': (_flotilla_v1_ExponentialRetry__Output | null);
  /**
   * Where the group starts on a topic that it has not consumed before: earliest or latest.
   */
  'consumeFrom': (string);
  /**
   * How long pending dead letters are kept. 0 selects the default, and infinity keeps them forever.
   * SetGroup keeps the current value of this field and the following ones if they are absent.
   */
  'deadLetterRetentionMs'?: (number);
  /**
   * How long the group may have no consumer on a topic before it loses its offsets there. 0 selects the default, and infinity means never.
   */
  'idleExpiryMs'?: (number);
  /**
   * If true, the group's consumers receive no messages.
   */
  'paused'?: (boolean);
  /**
   * The maximum number of deliveries per second to all consumers together, or 0 for no limit.
   */
  'maxDeliveryRate'?: (number);
  /**
   * The maximum number of messages that all consumers together may hold, or 0 for no limit.
   */
  'maxInFlight'?: (number);
  '_deadLetterRetentionMs'?: "deadLetterRetentionMs";
  '_idleExpiryMs'?: "idleExpiryMs";
  '_paused'?: "paused";
  '_maxDeliveryRate'?: "maxDeliveryRate";
  '_maxInFlight'?: "maxInFlight";
}
