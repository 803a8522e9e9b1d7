/** A subscription's filter: tags (`a || b`, `*`), an SQL92 condition on user properties, a JMS selector, or MQTT topic filters, one per line. */
export interface FilterExpression {
  readonly kind: 'tag' | 'sql' | 'mqtt' | 'jms';
  readonly expression: string;
}

/** Tests messages against a filter. The methods are synchronous, so many subscriptions can safely share one instance. */
export interface MessageFilter {
  /** The `JMSCorrelationID` that every matching message has, if the filter requires one. */
  readonly correlationId?: string | undefined;
  /**
   * Returns whether a message may match, judging only by the tag hash in its ConsumeQueue entry. This quick test can give
   * false positives, but no false negatives.
   */
  mayMatch(tagHash: Buffer | undefined): boolean;
  /** Returns whether the message matches the filter. This test is exact, so it needs the message's whole stored record. */
  matches(record: Buffer): boolean;
}
