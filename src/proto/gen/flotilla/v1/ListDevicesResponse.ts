// Original file: proto/flotilla/v1/admin.proto

import type { Device as _flotilla_v1_Device, Device__Output as _flotilla_v1_Device__Output } from '../../flotilla/v1/Device.ts';

export interface ListDevicesResponse {
  'devices'?: (_flotilla_v1_Device)[];
  /**
   * 0 after the last page.
   */
  'next'?: (number);
}

export interface ListDevicesResponse__Output {
  'devices': (_flotilla_v1_Device__Output)[];
  /**
   * 0 after the last page.
   */
  'next': (number);
}
