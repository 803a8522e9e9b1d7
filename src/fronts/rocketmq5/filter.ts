import type { FilterExpression } from '../../model/filter/message-filter.ts';
import type { FilterExpression__Output } from '../../proto/gen/apache/rocketmq/v2/FilterExpression.ts';

/** Converts a RocketMQ filter expression to the gateway's form. An absent filter matches all messages. */
export function filterOf(filter: FilterExpression__Output | null | undefined): FilterExpression {
  return { kind: filter?.type === 'SQL' ? 'sql' : 'tag', expression: filter?.expression ?? '' };
}
