// Original file: proto/flotilla/v1/admin.proto


export interface DisconnectRequest {
  /**
   * The client's host:port, as in `ClientRecord`.
   */
  'address'?: (string);
  /**
   * One of the broker's `name_servers`. If set, the broker passes the request on to that NameServer.
   */
  'nameServer'?: (string);
}

export interface DisconnectRequest__Output {
  /**
   * The client's host:port, as in `ClientRecord`.
   */
  'address': (string);
  /**
   * One of the broker's `name_servers`. If set, the broker passes the request on to that NameServer.
   */
  'nameServer': (string);
}
