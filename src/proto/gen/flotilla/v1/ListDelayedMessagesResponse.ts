// Original file: proto/flotilla/v1/admin.proto

import type { FoundMessage as _flotilla_v1_FoundMessage, FoundMessage__Output as _flotilla_v1_FoundMessage__Output } from '../../flotilla/v1/FoundMessage.ts';
import type { Long } from '@grpc/proto-loader';

export interface ListDelayedMessagesResponse {
  'messages'?: (_flotilla_v1_FoundMessage)[];
  /**
   * The cursor of the next page. It is empty after the last page.
   */
  'next'?: (string);
  /**
   * The broker groups that did not respond, and whose messages are therefore missing.
   */
  'missing'?: (string)[];
  /**
   * The number of the topic's pending delayed messages in the broker groups that responded.
   */
  'total'?: (number | string | Long);
}

export interface ListDelayedMessagesResponse__Output {
  'messages': (_flotilla_v1_FoundMessage__Output)[];
  /**
   * The cursor of the next page. It is empty after the last page.
   */
  'next': (string);
  /**
   * The broker groups that did not respond, and whose messages are therefore missing.
   */
  'missing': (string)[];
  /**
   * The number of the topic's pending delayed messages in the broker groups that responded.
   */
  'total': (number);
}
