// Original file: proto/flotilla/v1/admin.proto


export interface AccessRule {
  /**
   * allow or deny; deny wins.
   */
  'effect'?: (string);
  /**
   * topic, group, mqtt or subject.
   */
  'resource'?: (string);
  /**
   * exact or prefix.
   */
  'match'?: (string);
  /**
   * A topic or consumer group as `name` or `namespace%name`, an MQTT topic name, a subject, or a prefix of one.
   */
  'name'?: (string);
  /**
   * pub, sub or admin. A rule for the resource subject has none.
   */
  'actions'?: (string)[];
}

export interface AccessRule__Output {
  /**
   * allow or deny; deny wins.
   */
  'effect': (string);
  /**
   * topic, group, mqtt or subject.
   */
  'resource': (string);
  /**
   * exact or prefix.
   */
  'match': (string);
  /**
   * A topic or consumer group as `name` or `namespace%name`, an MQTT topic name, a subject, or a prefix of one.
   */
  'name': (string);
  /**
   * pub, sub or admin. A rule for the resource subject has none.
   */
  'actions': (string)[];
}
