// Original file: proto/flotilla/v1/admin.proto


export interface DisconnectResponse {
  /**
   * False if the server had no connection from this address.
   */
  'existed'?: (boolean);
}

export interface DisconnectResponse__Output {
  /**
   * False if the server had no connection from this address.
   */
  'existed': (boolean);
}
