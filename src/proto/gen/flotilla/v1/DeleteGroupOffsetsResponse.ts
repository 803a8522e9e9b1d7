// Original file: proto/flotilla/v1/admin.proto


export interface DeleteGroupOffsetsResponse {
}

export interface DeleteGroupOffsetsResponse__Output {
}
