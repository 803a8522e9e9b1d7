// Original file: proto/flotilla/v1/admin.proto


export interface TopicDeletionTimeRequest {
  'name'?: (string);
}

export interface TopicDeletionTimeRequest__Output {
  'name': (string);
}
