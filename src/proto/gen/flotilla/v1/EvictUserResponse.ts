// Original file: proto/flotilla/v1/admin.proto


export interface EvictUserResponse {
}

export interface EvictUserResponse__Output {
}
