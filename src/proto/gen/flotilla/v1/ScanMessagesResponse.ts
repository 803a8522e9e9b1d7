// Original file: proto/flotilla/v1/admin.proto

import type { FoundMessage as _flotilla_v1_FoundMessage, FoundMessage__Output as _flotilla_v1_FoundMessage__Output } from '../../flotilla/v1/FoundMessage.ts';
import type { Long } from '@grpc/proto-loader';

export interface ScanMessagesResponse {
  /**
   * Fields 1 to 3 have the same meaning as in SearchMessagesResponse.
   */
  'messages'?: (_flotilla_v1_FoundMessage)[];
  'next'?: (string);
  'missing'?: (string)[];
  /**
   * The number of messages that the leaders examined for this response.
   */
  'scanned'?: (number | string | Long);
  /**
   * The store time that the scan has reached, in ms since 1970. It is 0 after the last page.
   */
  'reachedMs'?: (number | string | Long);
  /**
   * The cursor after the newest message that this response covers. Pass it as `since` to follow the topic.
   */
  'latest'?: (string);
}

export interface ScanMessagesResponse__Output {
  /**
   * Fields 1 to 3 have the same meaning as in SearchMessagesResponse.
   */
  'messages': (_flotilla_v1_FoundMessage__Output)[];
  'next': (string);
  'missing': (string)[];
  /**
   * The number of messages that the leaders examined for this response.
   */
  'scanned': (number);
  /**
   * The store time that the scan has reached, in ms since 1970. It is 0 after the last page.
   */
  'reachedMs': (number);
  /**
   * The cursor after the newest message that this response covers. Pass it as `since` to follow the topic.
   */
  'latest': (string);
}
