// Original file: proto/flotilla/v1/consume.proto

import type { Long } from '@grpc/proto-loader';

export interface ConsumeOpen {
  /**
   * Names are `name` or `namespace%name`. The header x-mq-namespace applies to names without a namespace.
   */
  'group'?: (string);
  'topic'?: (string);
  /**
   * The filter: either tags such as `a || b`, or SQL on properties. If both are empty, all messages match.
   */
  'tags'?: (string);
  'sql'?: (string);
  /**
   * The lease duration, from 10 s to 12 h. With 0, leases are renewed while the client is alive, for up to 3 h. A client is
   * alive while it has a stream or sends heartbeats with its x-mq-client-id.
   */
  'leaseMs'?: (number | string | Long);
  /**
   * A random id of at most 64 characters. If a stream breaks, the next stream with the same id gets the lost batches
   * immediately, without waiting for their leases to expire. `arrived` lists the batches that arrived on any stream with this
   * id: all batches up to the first number, plus those listed after it.
   */
  'resumeId'?: (string);
  'arrived'?: (number | string | Long)[];
  /**
   * Numbers the streams with this `resume_id`, starting at 1. An older stream on another server, which may be half-open, then
   * fails with RESOURCE_LOCKED once this one requests messages. With 0, only an older stream on the same server ends.
   */
  'resumeEpoch'?: (number | string | Long);
}

export interface ConsumeOpen__Output {
  /**
   * Names are `name` or `namespace%name`. The header x-mq-namespace applies to names without a namespace.
   */
  'group': (string);
  'topic': (string);
  /**
   * The filter: either tags such as `a || b`, or SQL on properties. If both are empty, all messages match.
   */
  'tags': (string);
  'sql': (string);
  /**
   * The lease duration, from 10 s to 12 h. With 0, leases are renewed while the client is alive, for up to 3 h. A client is
   * alive while it has a stream or sends heartbeats with its x-mq-client-id.
   */
  'leaseMs': (number);
  /**
   * A random id of at most 64 characters. If a stream breaks, the next stream with the same id gets the lost batches
   * immediately, without waiting for their leases to expire. `arrived` lists the batches that arrived on any stream with this
   * id: all batches up to the first number, plus those listed after it.
   */
  'resumeId': (string);
  'arrived': (number)[];
  /**
   * Numbers the streams with this `resume_id`, starting at 1. An older stream on another server, which may be half-open, then
   * fails with RESOURCE_LOCKED once this one requests messages. With 0, only an older stream on the same server ends.
   */
  'resumeEpoch': (number);
}
