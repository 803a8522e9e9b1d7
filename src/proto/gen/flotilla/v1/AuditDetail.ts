// Original file: proto/flotilla/v1/admin.proto


export interface AuditDetail {
  'name'?: (string);
  'value'?: (string);
}

export interface AuditDetail__Output {
  'name': (string);
  'value': (string);
}
