// Original file: proto/flotilla/v1/admin.proto


export interface SpreadTopicRequest {
  'name'?: (string);
  /**
   * The broker groups for new messages: names, `all` or a count. Names after a count select the groups to use until one of them
   * is drained.
   */
  'brokerGroups'?: (string)[];
  /**
   * Reports what would change, without changing it.
   */
  'dryRun'?: (boolean);
  /**
   * Spreads the topic even if atomic commits have used it. They are refused afterwards.
   */
  'force'?: (boolean);
  /**
   * Marks a step of a rebalance, which is also refused for any JMS or STOMP destination.
   */
  'balance'?: (boolean);
}

export interface SpreadTopicRequest__Output {
  'name': (string);
  /**
   * The broker groups for new messages: names, `all` or a count. Names after a count select the groups to use until one of them
   * is drained.
   */
  'brokerGroups': (string)[];
  /**
   * Reports what would change, without changing it.
   */
  'dryRun': (boolean);
  /**
   * Spreads the topic even if atomic commits have used it. They are refused afterwards.
   */
  'force': (boolean);
  /**
   * Marks a step of a rebalance, which is also refused for any JMS or STOMP destination.
   */
  'balance': (boolean);
}
