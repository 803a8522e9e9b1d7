// Original file: proto/flotilla/v1/consume.proto

import type { ConsumeOpen as _flotilla_v1_ConsumeOpen, ConsumeOpen__Output as _flotilla_v1_ConsumeOpen__Output } from '../../flotilla/v1/ConsumeOpen.ts';
import type { Settlement as _flotilla_v1_Settlement, Settlement__Output as _flotilla_v1_Settlement__Output } from '../../flotilla/v1/Settlement.ts';
import type { Long } from '@grpc/proto-loader';

export interface ConsumeRequest {
  /**
   * In the first request, and only there.
   */
  'open'?: (_flotilla_v1_ConsumeOpen | null);
  /**
   * What the server may send beyond what it was granted before. It sends while both are above zero; the last message or pack
   * may take more bytes than are left, and the next ones have to make up for that. Only the bytes of the fields `messages`
   * and `pack` of a delivery count.
   */
  'creditMessages'?: (number);
  'creditBytes'?: (number | string | Long);
  'settlements'?: (_flotilla_v1_Settlement)[];
  /**
   * Send no more messages on this stream, whatever credit is left. `stopped` answers it: then the client can settle all that
   * it holds, and end the stream.
   */
  'stop'?: (boolean);
  /**
   * Asks whether the leases of these messages are still valid; the response lists the others as lost. They have no action. A client
   * learns in this way that its consumer group was reset. Only for deliveries with `can_release`.
   */
  'checks'?: (_flotilla_v1_Settlement)[];
}

export interface ConsumeRequest__Output {
  /**
   * In the first request, and only there.
   */
  'open': (_flotilla_v1_ConsumeOpen__Output | null);
  /**
   * What the server may send beyond what it was granted before. It sends while both are above zero; the last message or pack
   * may take more bytes than are left, and the next ones have to make up for that. Only the bytes of the fields `messages`
   * and `pack` of a delivery count.
   */
  'creditMessages': (number);
  'creditBytes': (number);
  'settlements': (_flotilla_v1_Settlement__Output)[];
  /**
   * Send no more messages on this stream, whatever credit is left. `stopped` answers it: then the client can settle all that
   * it holds, and end the stream.
   */
  'stop': (boolean);
  /**
   * Asks whether the leases of these messages are still valid; the response lists the others as lost. They have no action. A client
   * learns in this way that its consumer group was reset. Only for deliveries with `can_release`.
   */
  'checks': (_flotilla_v1_Settlement__Output)[];
}
