// Original file: proto/flotilla/v1/admin.proto


export interface ConfigSetting {
  'key'?: (string);
  /**
   * Absent if the key is not set. The value of a secret is `(hidden)`.
   */
  'value'?: (string);
  /**
   * The source that set the value, or `default`.
   */
  'origin'?: (string);
  /**
   * The brokers that normally have the same value: cluster (all), group (those of one broker group) or broker (none).
   */
  'scope'?: (string);
  '_value'?: "value";
}

export interface ConfigSetting__Output {
  'key': (string);
  /**
   * Absent if the key is not set. The value of a secret is `(hidden)`.
   */
  'value'?: (string);
  /**
   * The source that set the value, or `default`.
   */
  'origin': (string);
  /**
   * The brokers that normally have the same value: cluster (all), group (those of one broker group) or broker (none).
   */
  'scope': (string);
  '_value'?: "value";
}
