// Original file: proto/flotilla/v1/admin.proto


export interface RedriveOneResponse {
}

export interface RedriveOneResponse__Output {
}
