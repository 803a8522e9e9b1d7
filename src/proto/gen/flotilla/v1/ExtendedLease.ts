// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface ExtendedLease {
  'queueId'?: (number);
  'offset'?: (number | string | Long);
  'attempt'?: (number);
  'remainingMs'?: (number | string | Long);
}

export interface ExtendedLease__Output {
  'queueId': (number);
  'offset': (number);
  'attempt': (number);
  'remainingMs': (number);
}
