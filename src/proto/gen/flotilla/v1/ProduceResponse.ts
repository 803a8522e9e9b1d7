// Original file: proto/flotilla/v1/produce.proto

import type { Outcome as _flotilla_v1_Outcome, Outcome__Output as _flotilla_v1_Outcome__Output } from '../../flotilla/v1/Outcome.ts';
import type { Long } from '@grpc/proto-loader';

export interface ProduceResponse {
  'sequence'?: (number | string | Long);
  'outcome'?: (_flotilla_v1_Outcome);
  /**
   * Error code of Flotilla, empty unless refused.
   */
  'code'?: (string);
  'message'?: (string);
  /**
   * Where each message went, in the order of the request; empty unless done.
   */
  'queueIds'?: (number)[];
  'queueOffsets'?: (number | string | Long)[];
  /**
   * If all messages are delayed: what RecallMessage takes, for each.
   */
  'recallHandles'?: (string)[];
  /**
   * Client address of the broker that leads the broker group which has the first message: frames like this one need no detour if they go there.
   */
  'leader'?: (string);
  /**
   * Of a FIFO topic that broker groups share, with any outcome: who has which queue, as in TopicPlacement.owners. The queue of a message
   * group is its FNV-1a hash (32 bits) modulo the queues. A frame for one broker group does not wait for another.
   */
  'owners'?: (number)[];
  /**
   * With the request header `flotilla-check-ids: 1`: the indexes of the places whose messages were stored before. That header also makes
   * the server refuse a frame that reuses the id of a recalled message.
   */
  'duplicates'?: (number)[];
}

export interface ProduceResponse__Output {
  'sequence': (number);
  'outcome': (_flotilla_v1_Outcome__Output);
  /**
   * Error code of Flotilla, empty unless refused.
   */
  'code': (string);
  'message': (string);
  /**
   * Where each message went, in the order of the request; empty unless done.
   */
  'queueIds': (number)[];
  'queueOffsets': (number)[];
  /**
   * If all messages are delayed: what RecallMessage takes, for each.
   */
  'recallHandles': (string)[];
  /**
   * Client address of the broker that leads the broker group which has the first message: frames like this one need no detour if they go there.
   */
  'leader': (string);
  /**
   * Of a FIFO topic that broker groups share, with any outcome: who has which queue, as in TopicPlacement.owners. The queue of a message
   * group is its FNV-1a hash (32 bits) modulo the queues. A frame for one broker group does not wait for another.
   */
  'owners': (number)[];
  /**
   * With the request header `flotilla-check-ids: 1`: the indexes of the places whose messages were stored before. That header also makes
   * the server refuse a frame that reuses the id of a recalled message.
   */
  'duplicates': (number)[];
}
