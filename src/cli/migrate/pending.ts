/** Counts the messages that RocketMQ has accepted but has not put into an application's queue yet. */
import { getBrokerConfig, getRuntimeInfo } from '../../classic-client/requests/admin.ts';
import { propertyNames } from '../../proto/remoting/codes.ts';
import type { MessageQueue } from '../../proto/remoting/fastjson.ts';
import { decodeProperties } from '../../proto/remoting/properties.ts';
import { several } from '../shared/table.ts';
import type { Inventory } from './inventory.ts';
import { inParallel, sum } from './lists.ts';
import { ifSupported, type SourceCluster } from './source.ts';

/** What one broker holds. Brokers do not count these messages by topic. */
export interface Pending {
  readonly broker: string;
  readonly transactions: number;
  /** Timer messages and messages with a delay level, which include the retries that are not due. */
  readonly delayed: number;
  /** Deliveries to gRPC and POP consumers whose invisible duration has ended, and which may still become retries. */
  readonly deliveries: number;
  /** Why the counts may be incomplete. */
  readonly unknown: readonly string[];
}

type Table = ReadonlyMap<string, string>;

const scheduleTopic = 'SCHEDULE_TOPIC_XXXX';
const transactionGroup = 'CID_RMQ_SYS_TRANS';
const reviveGroup = 'CID_RMQ_SYS_REVIVE_GROUP';
/** With these settings, a broker keeps pending messages in RocksDB, where no request can count them. */
const rocksDbSettings = ['timerRocksDBEnable', 'transRocksDBEnable', 'popConsumerKVServiceEnable'];

/**
 * Reads the counts in the order in which a message passes through RocketMQ, so a message that advances meanwhile is not missed.
 * For the same reason, the caller must read the topics and their queues afterwards.
 */
export function pendingOf(source: SourceCluster, { topics }: Inventory): Promise<Pending[]> {
  return inParallel([...source.brokers], async ([broker, { cluster }]) => {
    const queuesOf = (topic: string): MessageQueue[] =>
      topics.get(topic)?.queues.filter(({ brokerName }) => brokerName === broker) ?? [];
    const config = await source.call(broker, ifSupported(getBrokerConfig()));
    const unknown = rocksDbSettings
      .filter((name) => config?.get(name) === 'true')
      .map((name) => `${name} is set`);
    const [halves] = queuesOf('RMQ_SYS_TRANS_HALF_TOPIC');
    const transactions = halves === undefined ? 0 : await openTransactions(source, halves);
    const runtime = await source.call(broker, ifSupported(getRuntimeInfo()));
    if (runtime === undefined) unknown.push('the broker reports no statistics');
    const levels = queuesOf(scheduleTopic).length === 0 ? [] : levelQueues(broker, config);
    const delayed = await delayedMessages(source, runtime ?? new Map(), levels);
    const deliveries = await expiredDeliveries(source, queuesOf(`rmq_sys_REVIVE_LOG_${cluster}`));
    return { broker, transactions, delayed, deliveries, unknown };
  });
}

/** A transaction is open if the broker's checker has not passed its half message, and no operation message lists its offset. */
async function openTransactions(source: SourceCluster, halves: MessageQueue): Promise<number> {
  const operations = { ...halves, topic: 'RMQ_SYS_TRANS_OP_HALF_TOPIC' };
  const firstOperation = (await source.offsetOf(transactionGroup, operations)) ?? 0;
  const checked = (await source.offsetOf(transactionGroup, halves)) ?? 0;
  const [{ min, max } = { min: 0, max: 0 }] = await source.withRanges([halves]);
  const first = Math.max(min, checked);
  if (first >= max) return 0;
  const ended = new Set<number>();
  for await (const { body } of source.scan(operations, firstOperation))
    for (const offset of body.toString().match(/\d+/g)?.map(Number) ?? [])
      if (offset >= first && offset < max) ended.add(offset);
  return max - first - ended.size;
}

/** The schedule topic always declares 18 queues, but it has one for each configured delay level. */
function levelQueues(brokerName: string, config: Table | undefined): MessageQueue[] {
  const length = config?.get('messageDelayLevel')?.split(' ').length ?? 18;
  return Array.from({ length }, (_, queueId) => ({ topic: scheduleTopic, brokerName, queueId }));
}

async function delayedMessages(
  source: SourceCluster,
  runtime: Table,
  levels: readonly MessageQueue[],
): Promise<number> {
  const timers = sum(['timerOffsetBehind', 'timerCongestNum'], (name) =>
    Math.max(0, Number(runtime.get(name) ?? 0)),
  );
  const reported = sum([...runtime], ([name, value]) => {
    if (!name.startsWith('scheduleMessageOffset_')) return 0;
    const [delivered = 0, end = 0] = value.split(',').map(Number);
    return Math.max(0, end - delivered);
  });
  // The statistics omit a delay level until it has delivered its first message.
  const omitted = levels.filter(({ queueId }) => !runtime.has(`scheduleMessageOffset_${queueId + 1}`));
  return timers + reported + sum(await source.withRanges(omitted), ({ min, max }) => max - min);
}

/** Counts the checkpoints in the revive log that follow the last one that the broker has processed. */
async function expiredDeliveries(source: SourceCluster, queues: readonly MessageQueue[]): Promise<number> {
  let checkpoints = 0;
  await inParallel(queues, async (queue) => {
    const processed = (await source.offsetOf(reviveGroup, queue)) ?? -1;
    for await (const { properties } of source.scan(queue, processed + 1))
      if (decodeProperties(properties).get(propertyNames.tags) === 'ck') checkpoints += 1;
  });
  return checkpoints;
}

/** Returns '' if nothing is pending. */
export function describePending(brokers: readonly Pending[]): string {
  const part = (kind: 'delayed' | 'transactions' | 'deliveries', one: string, many?: string): string[] => {
    const total = sum(brokers, (pending) => pending[kind]);
    return total === 0 ? [] : [several(total, one, many)];
  };
  return [
    ...part('delayed', 'delayed message or retry', 'delayed messages and retries'),
    ...part('transactions', 'open transaction'),
    ...part('deliveries', 'unsettled POP delivery', 'unsettled POP deliveries'),
    ...brokers.flatMap(({ broker, unknown }) =>
      unknown.map((reason) => `an unknown number of pending messages on ${broker} (${reason})`),
    ),
  ].join(', ');
}
