// Original file: proto/flotilla/v1/admin.proto


export interface ListLoginProvidersRequest {
}

export interface ListLoginProvidersRequest__Output {
}
