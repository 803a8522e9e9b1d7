// Original file: proto/flotilla/v1/admin.proto


/**
 * The public part of an entry of auth.oidc that has a client id.
 */
export interface LoginProvider {
  'issuer'?: (string);
  'clientId'?: (string);
  /**
   * Empty if the client chooses the scope.
   */
  'scope'?: (string);
  /**
   * The additional parameters of the authorization request, in the format of a URL's query.
   */
  'parameters'?: (string);
}

/**
 * The public part of an entry of auth.oidc that has a client id.
 */
export interface LoginProvider__Output {
  'issuer': (string);
  'clientId': (string);
  /**
   * Empty if the client chooses the scope.
   */
  'scope': (string);
  /**
   * The additional parameters of the authorization request, in the format of a URL's query.
   */
  'parameters': (string);
}
