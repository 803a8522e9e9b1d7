// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface ReadDeadLettersRequest {
  'topic'?: (string);
  'brokerGroup'?: (string);
  'queueId'?: (number);
  /**
   * Selects the dead letters in [from, until).
   */
  'from'?: (number | string | Long);
  'until'?: (number | string | Long);
  /**
   * 1 to 1,000. A response has at most 1 MiB, unless a single dead letter is larger.
   */
  'max'?: (number);
  'isNewestFirst'?: (boolean);
}

export interface ReadDeadLettersRequest__Output {
  'topic': (string);
  'brokerGroup': (string);
  'queueId': (number);
  /**
   * Selects the dead letters in [from, until).
   */
  'from': (number);
  'until': (number);
  /**
   * 1 to 1,000. A response has at most 1 MiB, unless a single dead letter is larger.
   */
  'max': (number);
  'isNewestFirst': (boolean);
}
