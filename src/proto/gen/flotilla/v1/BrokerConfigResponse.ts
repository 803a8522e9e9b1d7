// Original file: proto/flotilla/v1/admin.proto

import type { ConfigSetting as _flotilla_v1_ConfigSetting, ConfigSetting__Output as _flotilla_v1_ConfigSetting__Output } from '../../flotilla/v1/ConfigSetting.ts';

export interface BrokerConfigResponse {
  'settings'?: (_flotilla_v1_ConfigSetting)[];
}

export interface BrokerConfigResponse__Output {
  'settings': (_flotilla_v1_ConfigSetting__Output)[];
}
