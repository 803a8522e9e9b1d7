// Original file: proto/flotilla/v1/admin.proto


export interface Device {
  'name'?: (string);
  'user'?: (string);
}

export interface Device__Output {
  'name': (string);
  'user': (string);
}
