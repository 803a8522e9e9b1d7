// Original file: proto/flotilla/v1/admin.proto

import type { AccessRule as _flotilla_v1_AccessRule, AccessRule__Output as _flotilla_v1_AccessRule__Output } from '../../flotilla/v1/AccessRule.ts';

/**
 * A user. The secret key is never returned.
 */
export interface User {
  'name'?: (string);
  'administrator'?: (boolean);
  'enabled'?: (boolean);
  /**
   * The rules for topics and consumer groups.
   */
  'rules'?: (_flotilla_v1_AccessRule)[];
  /**
   * The rules for the resource mqtt. They are separate because older clients fail on an unknown resource in `rules`.
   */
  'mqttRules'?: (_flotilla_v1_AccessRule)[];
  /**
   * The rules for the resource mqtt that contain + or #, on which older clients fail too.
   */
  'wildcardRules'?: (_flotilla_v1_AccessRule)[];
}

/**
 * A user. The secret key is never returned.
 */
export interface User__Output {
  'name': (string);
  'administrator': (boolean);
  'enabled': (boolean);
  /**
   * The rules for topics and consumer groups.
   */
  'rules': (_flotilla_v1_AccessRule__Output)[];
  /**
   * The rules for the resource mqtt. They are separate because older clients fail on an unknown resource in `rules`.
   */
  'mqttRules': (_flotilla_v1_AccessRule__Output)[];
  /**
   * The rules for the resource mqtt that contain + or #, on which older clients fail too.
   */
  'wildcardRules': (_flotilla_v1_AccessRule__Output)[];
}
