// Original file: proto/flotilla/v1/admin.proto


export interface ImportDevicesResponse {
  'added'?: (number);
  'replaced'?: (number);
  'unchanged'?: (number);
}

export interface ImportDevicesResponse__Output {
  'added': (number);
  'replaced': (number);
  'unchanged': (number);
}
