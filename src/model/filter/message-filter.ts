import type { Meter, MeteredTest } from './meter.ts';

/**
 * A subscription's filter: tags (`a || b`, `*`), an SQL92 condition on user properties, a JMS selector, MQTT topic filters (one per
 * line), or the result of `destinationFilter`.
 */
export interface FilterExpression {
  readonly kind: 'tag' | 'sql' | 'mqtt' | 'jms' | 'destination';
  readonly expression: string;
}

export function isSameFilter(a: FilterExpression, b: FilterExpression): boolean {
  return a.kind === b.kind && a.expression === b.expression;
}

/** Tests messages against a filter. The methods are synchronous, so many subscriptions can safely share one instance. */
export interface MessageFilter extends MeteredTest<Buffer> {
  /** The `JMSCorrelationID` that every matching message has, if the filter requires one. */
  readonly correlationId?: string | undefined;
  /**
   * Returns whether a message may match, judging only by the tag hash in its ConsumeQueue entry. This quick test can give
   * false positives, but no false negatives.
   */
  mayMatch(tagHash: Buffer | undefined): boolean;
  /** Returns whether the message matches the filter. This test is exact, so it needs the message's whole stored record. */
  matches(record: Buffer, meter?: Meter): boolean;
  /** Returns whether the message is not meant for the consumer group, so that a selective receive must not leave it to others. */
  omits?(record: Buffer): boolean;
}
