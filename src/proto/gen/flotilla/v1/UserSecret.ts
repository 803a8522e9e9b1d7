// Original file: proto/flotilla/v1/admin.proto


export interface UserSecret {
  'name'?: (string);
  'secretKey'?: (string);
}

export interface UserSecret__Output {
  'name': (string);
  'secretKey': (string);
}
