// Original file: proto/flotilla/v1/admin.proto


export interface EvictUserRequest {
  'name'?: (string);
}

export interface EvictUserRequest__Output {
  'name': (string);
}
