// Original file: proto/flotilla/v1/admin.proto


export interface SetGroupResponse {
  /**
   * False if the server's release ignores dead_letter_retention_ms, idle_expiry_ms and paused.
   */
  'knowsPeriods'?: (boolean);
  /**
   * False if the server's release ignores max_delivery_rate and max_in_flight.
   */
  'knowsDeliveryLimits'?: (boolean);
}

export interface SetGroupResponse__Output {
  /**
   * False if the server's release ignores dead_letter_retention_ms, idle_expiry_ms and paused.
   */
  'knowsPeriods': (boolean);
  /**
   * False if the server's release ignores max_delivery_rate and max_in_flight.
   */
  'knowsDeliveryLimits': (boolean);
}
