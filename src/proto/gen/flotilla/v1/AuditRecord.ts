// Original file: proto/flotilla/v1/admin.proto

import type { AuditDetail as _flotilla_v1_AuditDetail, AuditDetail__Output as _flotilla_v1_AuditDetail__Output } from '../../flotilla/v1/AuditDetail.ts';
import type { Long } from '@grpc/proto-loader';

/**
 * docs/reference/permissions.md describes the fields.
 */
export interface AuditRecord {
  'id'?: (string);
  'atMs'?: (number | string | Long);
  'user'?: (string);
  'protocol'?: (string);
  'address'?: (string);
  'forwardedFor'?: (string);
  'server'?: (string);
  'action'?: (string);
  'resource'?: (string);
  'details'?: (_flotilla_v1_AuditDetail)[];
  'outcome'?: (string);
  'code'?: (string);
  'reason'?: (string);
  'suppressed'?: (number | string | Long);
  'subject'?: (string);
}

/**
 * docs/reference/permissions.md describes the fields.
 */
export interface AuditRecord__Output {
  'id': (string);
  'atMs': (number);
  'user': (string);
  'protocol': (string);
  'address': (string);
  'forwardedFor': (string);
  'server': (string);
  'action': (string);
  'resource': (string);
  'details': (_flotilla_v1_AuditDetail__Output)[];
  'outcome': (string);
  'code': (string);
  'reason': (string);
  'suppressed': (number);
  'subject': (string);
}
