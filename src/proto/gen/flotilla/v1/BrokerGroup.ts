// Original file: proto/flotilla/v1/admin.proto

import type { Broker as _flotilla_v1_Broker, Broker__Output as _flotilla_v1_Broker__Output } from '../../flotilla/v1/Broker.ts';
import type { TopicSettings as _flotilla_v1_TopicSettings, TopicSettings__Output as _flotilla_v1_TopicSettings__Output } from '../../flotilla/v1/TopicSettings.ts';
import type { Long } from '@grpc/proto-loader';

export interface BrokerGroup {
  'name'?: (string);
  'term'?: (number | string | Long);
  /**
   * The leader's name, or empty if it is unknown.
   */
  'leader'?: (string);
  'brokers'?: (_flotilla_v1_Broker)[];
  'topics'?: (_flotilla_v1_TopicSettings)[];
  /**
   * The newest data format that the group uses and its NameServers support. Older releases send 0, which means format 1.
   */
  'format'?: (number);
  /**
   * True if no leader of the group has reported its topics yet, so the list may be incomplete.
   */
  'hasUnknownTopics'?: (boolean);
  /**
   * open (the default), draining, read-only, leaving or retired.
   */
  'mode'?: (string);
  /**
   * The names of all members, including those that are down. Empty in older releases.
   */
  'members'?: (string)[];
}

export interface BrokerGroup__Output {
  'name': (string);
  'term': (number);
  /**
   * The leader's name, or empty if it is unknown.
   */
  'leader': (string);
  'brokers': (_flotilla_v1_Broker__Output)[];
  'topics': (_flotilla_v1_TopicSettings__Output)[];
  /**
   * The newest data format that the group uses and its NameServers support. Older releases send 0, which means format 1.
   */
  'format': (number);
  /**
   * True if no leader of the group has reported its topics yet, so the list may be incomplete.
   */
  'hasUnknownTopics': (boolean);
  /**
   * open (the default), draining, read-only, leaving or retired.
   */
  'mode': (string);
  /**
   * The names of all members, including those that are down. Empty in older releases.
   */
  'members': (string)[];
}
