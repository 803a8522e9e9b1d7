// Original file: proto/flotilla/v1/admin.proto


/**
 * The state of a token issuer's signing keys in one process.
 */
export interface IssuerStatus {
  'issuer'?: (string);
  /**
   * The number of keys that are loaded.
   */
  'keys'?: (number);
  /**
   * Why the latest fetch failed. Empty if it succeeded, or if none has ended yet.
   */
  'problem'?: (string);
}

/**
 * The state of a token issuer's signing keys in one process.
 */
export interface IssuerStatus__Output {
  'issuer': (string);
  /**
   * The number of keys that are loaded.
   */
  'keys': (number);
  /**
   * Why the latest fetch failed. Empty if it succeeded, or if none has ended yet.
   */
  'problem': (string);
}
