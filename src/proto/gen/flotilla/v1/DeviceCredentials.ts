// Original file: proto/flotilla/v1/admin.proto


export interface DeviceCredentials {
  'name'?: (string);
  /**
   * Set either the password or its hash.
   */
  'password'?: (string);
  /**
   * A $6$ or $7$ hash from a Mosquitto password file.
   */
  'passwordHash'?: (string);
}

export interface DeviceCredentials__Output {
  'name': (string);
  /**
   * Set either the password or its hash.
   */
  'password': (string);
  /**
   * A $6$ or $7$ hash from a Mosquitto password file.
   */
  'passwordHash': (string);
}
