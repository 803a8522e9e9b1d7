// Original file: proto/flotilla/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface SetUserRequest {
  'name'?: (string);
  /**
   * 16 to 256 characters. If it is empty, the user keeps the current secret key.
   */
  'secretKey'?: (string);
  'administrator'?: (boolean);
  'enabled'?: (boolean);
  /**
   * Removes the secret key, or creates the user without one.
   */
  'noSecret'?: (boolean);
  /**
   * How long the replaced secret key stays valid. Without a new secret key, it changes the expiry of the old one.
   */
  'keepOldMs'?: (number | string | Long);
  /**
   * Stops accepting the old secret key.
   */
  'dropOld'?: (boolean);
}

export interface SetUserRequest__Output {
  'name': (string);
  /**
   * 16 to 256 characters. If it is empty, the user keeps the current secret key.
   */
  'secretKey': (string);
  'administrator': (boolean);
  'enabled': (boolean);
  /**
   * Removes the secret key, or creates the user without one.
   */
  'noSecret': (boolean);
  /**
   * How long the replaced secret key stays valid. Without a new secret key, it changes the expiry of the old one.
   */
  'keepOldMs': (number);
  /**
   * Stops accepting the old secret key.
   */
  'dropOld': (boolean);
}
