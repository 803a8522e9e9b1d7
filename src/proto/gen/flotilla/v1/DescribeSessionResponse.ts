// Original file: proto/flotilla/v1/admin.proto

import type { MqttSession as _flotilla_v1_MqttSession, MqttSession__Output as _flotilla_v1_MqttSession__Output } from '../../flotilla/v1/MqttSession.ts';
import type { MqttSubscription as _flotilla_v1_MqttSubscription, MqttSubscription__Output as _flotilla_v1_MqttSubscription__Output } from '../../flotilla/v1/MqttSubscription.ts';
import type { MqttWill as _flotilla_v1_MqttWill, MqttWill__Output as _flotilla_v1_MqttWill__Output } from '../../flotilla/v1/MqttWill.ts';
import type { MqttClientEvent as _flotilla_v1_MqttClientEvent, MqttClientEvent__Output as _flotilla_v1_MqttClientEvent__Output } from '../../flotilla/v1/MqttClientEvent.ts';

export interface DescribeSessionResponse {
  /**
   * Absent if the session does not exist.
   */
  'session'?: (_flotilla_v1_MqttSession | null);
  'subscriptions'?: (_flotilla_v1_MqttSubscription)[];
  'will'?: (_flotilla_v1_MqttWill | null);
  /**
   * The last events are absent if none is recorded. They can be present without a session.
   */
  'lastDisconnect'?: (_flotilla_v1_MqttClientEvent | null);
  'lastRefusal'?: (_flotilla_v1_MqttClientEvent | null);
}

export interface DescribeSessionResponse__Output {
  /**
   * Absent if the session does not exist.
   */
  'session': (_flotilla_v1_MqttSession__Output | null);
  'subscriptions': (_flotilla_v1_MqttSubscription__Output)[];
  'will': (_flotilla_v1_MqttWill__Output | null);
  /**
   * The last events are absent if none is recorded. They can be present without a session.
   */
  'lastDisconnect': (_flotilla_v1_MqttClientEvent__Output | null);
  'lastRefusal': (_flotilla_v1_MqttClientEvent__Output | null);
}
