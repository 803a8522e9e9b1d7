import type { z } from 'zod';
import { key } from './key.ts';
import { integer, quantity } from './quantity.ts';
import { groupLimits } from '../model/groups.ts';
import { defaultImmediateRedeliveries } from '../model/jms.ts';
import { formatDuration, parseDuration } from '../model/unit-syntax.ts';
import { defaultFilterExpiryMs } from '../model/filter/group-filters.ts';

/** The value of `never`. It is finite, so that it survives serialization as JSON. */
export const neverMs = Number.MAX_SAFE_INTEGER;

export const defaultAckTimeoutMs = 24 * 3_600_000;
export const defaultReconnectGraceMs = 8000;
export const defaultLeasesPerQueue = 20_000;
export const defaultBlockedPerQueue = 1024;
export const defaultSelectorWindow = 10_000;
export const defaultFilterWindow = 100_000;

/**
 * A limit on a queue's undelivered messages. The minimum exceeds `parkingThreshold`, because one retry could otherwise block a queue.
 * @param max how many of them one lease command can list and still fit in the smallest segment
 */
const undelivered = (max: number): z.ZodType<number> => integer(100, max);

const parse = (text: string): ReturnType<typeof parseDuration> =>
  text === 'never' ? neverMs : parseDuration(text);
const expiry = quantity(parse, ['1s', 'never', '30d or never']);
/** The minimum exceeds the 2.5 s between a gateway's reports that a consumer is connected. */
const grace = quantity(parse, ['4s', 'never', '30s or never']);
const show = (value: number): string => (value === neverMs ? 'never' : formatDuration(value));

export const consumerGroupKeys = {
  'consumerGroups.idleExpiry': key(expiry, {
    type: 'duration|never',
    about:
      'How long a consumer group or durable subscription may have no consumer on a topic before it loses its offsets and its backlog there. `flotilla group set --idle-expiry` overrides it. Does not apply to permanent JMS queues or MQTT sessions. Must be the same on all brokers.',
    fallback: 'never',
    show,
  }),
  'consumerGroups.immediateRedeliveries': key(integer(0, groupLimits.attempts), {
    type: 'number',
    about:
      'How often the broker immediately redelivers a message that an AMQP or STOMP consumer fails, before the default retry delays start. Does not apply to a consumer group with its own delays. Must be the same on all brokers.',
    fallback: String(defaultImmediateRedeliveries),
  }),
  'consumerGroups.reconnectGrace': key(grace, {
    type: 'duration|never',
    about:
      'How long an SDK consumer may take to reconnect before the leader redelivers its messages. With `never`, the leader waits until their leases expire.',
    fallback: show(defaultReconnectGraceMs),
    show,
  }),
  'limits.leasesPerQueue': key(integer(1, 200_000), {
    type: 'integer',
    scope: 'group',
    about:
      'How many unacknowledged messages of one queue a consumer group may hold, apart from waiting retries. Also applies to each AMQP or STOMP topic subscriber and temporary queue.',
    fallback: String(defaultLeasesPerQueue),
  }),
  'limits.blockedPerQueue': key(undelivered(50_000), {
    type: 'integer',
    scope: 'group',
    about:
      'How many FIFO messages of one queue may wait behind the unacknowledged messages of a consumer group before the leader parks them, from 100 to 50,000.',
    fallback: String(defaultBlockedPerQueue),
  }),
  'limits.selectorWindow': key(undelivered(50_000), {
    type: 'integer',
    scope: 'group',
    about:
      'How many undelivered messages of one queue JMS selectors or message groups can skip, from 100 to 50,000.',
    fallback: String(defaultSelectorWindow),
  }),
  'limits.filterWindow': key(undelivered(200_000), {
    type: 'integer',
    scope: 'group',
    about:
      'How many messages of one queue may wait for another filter of their consumer group, from 100 to 200,000. FIFO topics use `limits.selectorWindow` instead. Also limits the dead letters of each expired filter.',
    fallback: String(defaultFilterWindow),
  }),
  'consumerGroups.filterExpiry': key(quantity(parse, ['0s', 'never', '5m or never']), {
    type: 'duration|never',
    about:
      'How long messages wait for a filter whose last consumer has left, while other consumers of the group are running. They then become dead letters. A killed consumer counts as connected for up to 60 s. With `0s`, each consumer skips messages for the whole group, as in RocketMQ. Must be the same on all brokers.',
    fallback: show(defaultFilterExpiryMs),
    show,
  }),
  'consumerGroups.ackTimeout': key(expiry, {
    type: 'duration|never',
    about:
      'How long a connected AMQP or STOMP consumer may take to acknowledge its oldest message, and how long a transaction of these protocols may stay open. The broker then redelivers the messages and rolls the transaction back.',
    fallback: show(defaultAckTimeoutMs),
    show,
  }),
};
