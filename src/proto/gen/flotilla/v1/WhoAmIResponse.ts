// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface WhoAmIResponse {
  /**
   * secret, token or certificate; none if authentication is disabled.
   */
  'method'?: (string);
  'user'?: (string);
  'administrator'?: (boolean);
  /**
   * The remaining fields are set only for a token or certificate.
   */
  'subject'?: (string);
  'issuer'?: (string);
  'expiresAtMs'?: (number | string | Long);
}

export interface WhoAmIResponse__Output {
  /**
   * secret, token or certificate; none if authentication is disabled.
   */
  'method': (string);
  'user': (string);
  'administrator': (boolean);
  /**
   * The remaining fields are set only for a token or certificate.
   */
  'subject': (string);
  'issuer': (string);
  'expiresAtMs': (number);
}
