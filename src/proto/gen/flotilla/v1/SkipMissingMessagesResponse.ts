// Original file: proto/flotilla/v1/admin.proto


export interface SkipMissingMessagesResponse {
}

export interface SkipMissingMessagesResponse__Output {
}
