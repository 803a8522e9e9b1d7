// Original file: proto/flotilla/v1/admin.proto


export interface SetBrokerGroupModeRequest {
  'name'?: (string);
  /**
   * open, draining, read-only or leaving.
   */
  'mode'?: (string);
}

export interface SetBrokerGroupModeRequest__Output {
  'name': (string);
  /**
   * open, draining, read-only or leaving.
   */
  'mode': (string);
}
