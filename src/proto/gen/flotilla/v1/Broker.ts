// Original file: proto/flotilla/v1/admin.proto


export interface Broker {
  'name'?: (string);
  'clientAddress'?: (string);
  'peerAddress'?: (string);
  'live'?: (boolean);
  /**
   * Routes omit a drained broker, unless its group has no other broker available.
   */
  'drained'?: (boolean);
  /**
   * A standby replicates at another site. Routes omit it, and it refuses clients.
   */
  'standby'?: (boolean);
}

export interface Broker__Output {
  'name': (string);
  'clientAddress': (string);
  'peerAddress': (string);
  'live': (boolean);
  /**
   * Routes omit a drained broker, unless its group has no other broker available.
   */
  'drained': (boolean);
  /**
   * A standby replicates at another site. Routes omit it, and it refuses clients.
   */
  'standby': (boolean);
}
