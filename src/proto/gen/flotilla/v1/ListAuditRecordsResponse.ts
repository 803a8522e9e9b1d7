// Original file: proto/flotilla/v1/admin.proto

import type { AuditRecord as _flotilla_v1_AuditRecord, AuditRecord__Output as _flotilla_v1_AuditRecord__Output } from '../../flotilla/v1/AuditRecord.ts';

export interface ListAuditRecordsResponse {
  'records'?: (_flotilla_v1_AuditRecord)[];
  /**
   * Empty if no older record matches.
   */
  'next'?: (string);
  /**
   * The broker groups that store no audit records, because they do not use data format 6 yet.
   */
  'outdated'?: (string)[];
  'missing'?: (string)[];
}

export interface ListAuditRecordsResponse__Output {
  'records': (_flotilla_v1_AuditRecord__Output)[];
  /**
   * Empty if no older record matches.
   */
  'next': (string);
  /**
   * The broker groups that store no audit records, because they do not use data format 6 yet.
   */
  'outdated': (string)[];
  'missing': (string)[];
}
