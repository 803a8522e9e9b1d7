// Original file: proto/flotilla/v1/admin.proto

import type { LoginProvider as _flotilla_v1_LoginProvider, LoginProvider__Output as _flotilla_v1_LoginProvider__Output } from '../../flotilla/v1/LoginProvider.ts';

export interface ListLoginProvidersResponse {
  'providers'?: (_flotilla_v1_LoginProvider)[];
}

export interface ListLoginProvidersResponse__Output {
  'providers': (_flotilla_v1_LoginProvider__Output)[];
}
