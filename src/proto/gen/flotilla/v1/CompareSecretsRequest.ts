// Original file: proto/flotilla/v1/admin.proto

import type { UserSecret as _flotilla_v1_UserSecret, UserSecret__Output as _flotilla_v1_UserSecret__Output } from '../../flotilla/v1/UserSecret.ts';

export interface CompareSecretsRequest {
  'users'?: (_flotilla_v1_UserSecret)[];
}

export interface CompareSecretsRequest__Output {
  'users': (_flotilla_v1_UserSecret__Output)[];
}
