// Original file: proto/flotilla/v1/admin.proto


export interface PurgeGroupResponse {
}

export interface PurgeGroupResponse__Output {
}
