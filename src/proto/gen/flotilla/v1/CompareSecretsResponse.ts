// Original file: proto/flotilla/v1/admin.proto


export interface CompareSecretsResponse {
  /**
   * The users whose secret key is equal, and is encrypted with the first key of auth.secretsKeyFile.
   */
  'matching'?: (string)[];
}

export interface CompareSecretsResponse__Output {
  /**
   * The users whose secret key is equal, and is encrypted with the first key of auth.secretsKeyFile.
   */
  'matching': (string)[];
}
