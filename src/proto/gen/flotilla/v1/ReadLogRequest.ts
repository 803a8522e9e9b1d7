// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface ReadLogRequest {
  'group'?: (string);
  /**
   * `log` reads whole committed entries, starting at `index`. `state` reads the state at the start of the segment at
   * `position`, starting at `offset`. `queues` lists or reads queue files, as `query` specifies.
   */
  'of'?: (string);
  'index'?: (number | string | Long);
  'position'?: (number | string | Long);
  'offset'?: (number | string | Long);
  /**
   * The response has at most 1 MiB, unless a single entry is larger.
   */
  'bytes'?: (number);
  'query'?: (Buffer | Uint8Array | string);
}

export interface ReadLogRequest__Output {
  'group': (string);
  /**
   * `log` reads whole committed entries, starting at `index`. `state` reads the state at the start of the segment at
   * `position`, starting at `offset`. `queues` lists or reads queue files, as `query` specifies.
   */
  'of': (string);
  'index': (number);
  'position': (number);
  'offset': (number);
  /**
   * The response has at most 1 MiB, unless a single entry is larger.
   */
  'bytes': (number);
  'query': (Buffer);
}
