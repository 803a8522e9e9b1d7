// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface DiscardTotal {
  'topic'?: (string);
  'reader'?: (string);
  'reason'?: (string);
  'count'?: (number | string | Long);
}

export interface DiscardTotal__Output {
  'topic': (string);
  'reader': (string);
  'reason': (string);
  'count': (number);
}
