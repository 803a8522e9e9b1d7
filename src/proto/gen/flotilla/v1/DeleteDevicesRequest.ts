// Original file: proto/flotilla/v1/admin.proto


export interface DeleteDevicesRequest {
  'user'?: (string);
  'names'?: (string)[];
}

export interface DeleteDevicesRequest__Output {
  'user': (string);
  'names': (string)[];
}
