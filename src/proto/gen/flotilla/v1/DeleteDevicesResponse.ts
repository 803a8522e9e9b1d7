// Original file: proto/flotilla/v1/admin.proto


export interface DeleteDevicesResponse {
  'deleted'?: (number);
}

export interface DeleteDevicesResponse__Output {
  'deleted': (number);
}
