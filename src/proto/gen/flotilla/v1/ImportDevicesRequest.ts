// Original file: proto/flotilla/v1/admin.proto

import type { DeviceCredentials as _flotilla_v1_DeviceCredentials, DeviceCredentials__Output as _flotilla_v1_DeviceCredentials__Output } from '../../flotilla/v1/DeviceCredentials.ts';

export interface ImportDevicesRequest {
  'user'?: (string);
  'devices'?: (_flotilla_v1_DeviceCredentials)[];
  'dryRun'?: (boolean);
}

export interface ImportDevicesRequest__Output {
  'user': (string);
  'devices': (_flotilla_v1_DeviceCredentials__Output)[];
  'dryRun': (boolean);
}
