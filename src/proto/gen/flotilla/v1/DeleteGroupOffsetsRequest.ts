// Original file: proto/flotilla/v1/admin.proto


export interface DeleteGroupOffsetsRequest {
  'group'?: (string);
  'topic'?: (string);
}

export interface DeleteGroupOffsetsRequest__Output {
  'group': (string);
  'topic': (string);
}
