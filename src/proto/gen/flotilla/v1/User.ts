// Original file: proto/flotilla/v1/admin.proto

import type { AccessRule as _flotilla_v1_AccessRule, AccessRule__Output as _flotilla_v1_AccessRule__Output } from '../../flotilla/v1/AccessRule.ts';
import type { Long } from '@grpc/proto-loader';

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
   * The rules on which older clients fail too: those for the resource subject, and mqtt rules with +, # or ${subject}.
   */
  'extendedRules'?: (_flotilla_v1_AccessRule)[];
  /**
   * Whether the user has no secret key, and authenticates only with tokens or certificates.
   */
  'noSecret'?: (boolean);
  /**
   * When the previous secret key expires, in ms since 1970, or 0 if no previous secret key is accepted.
   */
  'oldSecretExpiresAtMs'?: (number | string | Long);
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
   * The rules on which older clients fail too: those for the resource subject, and mqtt rules with +, # or ${subject}.
   */
  'extendedRules': (_flotilla_v1_AccessRule__Output)[];
  /**
   * Whether the user has no secret key, and authenticates only with tokens or certificates.
   */
  'noSecret': (boolean);
  /**
   * When the previous secret key expires, in ms since 1970, or 0 if no previous secret key is accepted.
   */
  'oldSecretExpiresAtMs': (number);
}
