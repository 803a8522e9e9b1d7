// Original file: proto/flotilla/v1/admin.proto


export interface BrokerConfigRequest {
}

export interface BrokerConfigRequest__Output {
}
