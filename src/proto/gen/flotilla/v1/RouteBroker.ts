// Original file: proto/flotilla/v1/namesrv.proto


export interface RouteBroker {
  'name'?: (string);
  /**
   * host:port.
   */
  'clientAddress'?: (string);
  /**
   * host:port.
   */
  'peerAddress'?: (string);
  /**
   * Whether clients should use other brokers of the group.
   */
  'drained'?: (boolean);
  /**
   * Whether the broker is a standby, which refuses clients.
   */
  'standby'?: (boolean);
}

export interface RouteBroker__Output {
  'name': (string);
  /**
   * host:port.
   */
  'clientAddress': (string);
  /**
   * host:port.
   */
  'peerAddress': (string);
  /**
   * Whether clients should use other brokers of the group.
   */
  'drained': (boolean);
  /**
   * Whether the broker is a standby, which refuses clients.
   */
  'standby': (boolean);
}
