/**
 * Reports one broker's statistics and configuration. A broker counts only the traffic that it handled as the leader since its
 * process started, so tools can add up the figures of all brokers.
 */
import { done } from '../../../errors/outcome.ts';
import { classicTopicKey, queriedGroupKey } from '../../../gateway/api.ts';
import type { Counter, Growths } from '../../../metrics/traffic-history.ts';
import { responseCodes, versions } from '../../../proto/remoting/codes.ts';
import { requiredText, toFields, type FieldValues } from '../../../proto/remoting/fields.ts';
import type { BrokerStatistics, StorageStatistics } from '../../front-host.ts';
import { brokersById } from '../addresses.ts';
import type { BrokerCall } from '../call.ts';
import { jsonResponse, unwrap, type Response } from '../response.ts';
import { isAliasOnly } from '../routes.ts';
import { dataVersion, unsupported } from './requests.ts';

/** The keys that tools parse without a check, although Flotilla does not have or measure what they describe. */
const absent: FieldValues = {
  ...Object.fromEntries(
    [
      ...['send', 'pull', 'query'].flatMap((pool) =>
        ['Size', 'Capacity', 'HeadWaitTimeMills'].map((figure) => `${pool}ThreadPoolQueue${figure}`),
      ),
      'dispatchBehindBytes',
      'dispatchMaxBuffer',
      'getMessageEntireTimeMax',
      'pageCacheLockTimeMills',
      'putMessageEntireTimeMax',
      'remainTransientStoreBufferNumbs',
      'startAcceptSendRequestTimeStamp',
      'timerDequeueTps',
      'timerEnqueueTps',
      'timerOffsetBehind',
      'timerReadBehind',
    ].map((key) => [key, 0]),
  ),
  getMissTps: '0 0 0',
  putMessageDistributeTime:
    '<=0ms 0~10ms 10~50ms 50~100ms 100~200ms 200~500ms 500ms~1s 1~2s 2~3s 3~4s 4~5s 5~10s 10s~'.replaceAll(
      /\S+/g,
      '[$&]:0',
    ),
  remainHowManyDataToFlush: '0 B',
};

function statisticsOf({ front }: BrokerCall): BrokerStatistics {
  if (front.statistics === undefined) throw unsupported('this server collects no statistics');
  return front.statistics;
}

/** Serves GET_BROKER_RUNTIME_INFO to administrators. */
export async function getRuntimeInfo(call: BrokerCall): Promise<Response> {
  const {
    ready,
    startedAtMs = 0,
    clockMs,
    version,
    sendLatency,
  } = unwrap(await unwrap(call.caller.administer()).brokerStatus());
  const statistics = statisticsOf(call);
  const seconds = Math.floor((clockMs - startedAtMs) / 1000);
  const [days, hours, minutes] = [seconds / 86_400, (seconds / 3600) % 24, (seconds / 60) % 60].map((part) =>
    Math.floor(part),
  );
  const table = toFields({
    ...absent,
    ...(await trafficFigures(statistics)),
    ...storageFigures(await statistics.storage()),
    bootTimestamp: startedAtMs,
    brokerActive: ready,
    // This is the protocol version that the broker sends in its response headers.
    brokerVersion: versions.v4_9_8,
    brokerVersionDesc: 'V4_9_8',
    flotillaVersion: version,
    putLatency99: sendLatency?.p99Ms.toFixed(2),
    runtime: `[ ${days} days, ${hours} hours, ${minutes} minutes, ${seconds % 60} seconds ]`,
  });
  return jsonResponse({ table });
}

function ratesOf(growths: Growths | undefined): string {
  return (['tenSeconds', 'minute', 'tenMinutes'] as const)
    .map((window) => (growths?.[window].perSecond ?? 0).toFixed(2))
    .join(' ');
}

async function trafficFigures(statistics: BrokerStatistics): Promise<FieldValues> {
  const [{ total, today, yesterday }, stored, delivered] = await Promise.all([
    statistics.totals(),
    statistics.growths({ of: 'broker', field: 'stored' }).then(ratesOf),
    statistics.growths({ of: 'broker', field: 'delivered' }).then(ratesOf),
  ]);
  return {
    getFoundTps: delivered,
    getTotalTps: delivered,
    // RocketMQ 4 misspells this key, and RocketMQ 5 does not.
    getTransferedTps: delivered,
    getTransferredTps: delivered,
    msgGetTotalTodayMorning: today.delivered,
    msgGetTotalTodayNow: total.delivered,
    msgGetTotalYesterdayMorning: yesterday.delivered,
    msgPutTotalTodayMorning: Math.round(today.stored),
    msgPutTotalTodayNow: Math.round(total.stored),
    msgPutTotalYesterdayMorning: Math.round(yesterday.stored),
    putMessageAverageSize: (total.storedBytes / Math.max(1, total.stored)).toFixed(1),
    putMessageSizeTotal: Math.round(total.storedBytes),
    putMessageTimesTotal: Math.round(total.stored),
    putTps: stored,
  };
}

function storageFigures({
  totalBytes,
  freeBytes,
  startPosition,
  endPosition,
  oldestMs,
  delayedMessages,
}: StorageStatistics): FieldValues {
  const usedRatio = (totalBytes === 0 ? 0 : 1 - freeBytes / totalBytes).toFixed(4);
  const [total, free] = [totalBytes, freeBytes].map((bytes) => (bytes / 2 ** 30).toFixed(1));
  return {
    commitLogDirCapacity: `Total : ${total} GiB, Free : ${free} GiB.`,
    commitLogDiskRatio: usedRatio,
    commitLogMaxOffset: endPosition,
    commitLogMinOffset: startPosition,
    consumeQueueDiskRatio: usedRatio,
    earliestMessageTimeStamp: oldestMs ?? -1,
    timerCongestNum: delayedMessages,
  };
}

const brokerCounters = new Map<string, 'stored' | 'delivered'>([
  ['BROKER_PUT_NUMS', 'stored'],
  ['BROKER_GET_NUMS', 'delivered'],
]);
const topicCounters = new Map<string, 'messages' | 'bytes'>([
  ['TOPIC_PUT_NUMS', 'messages'],
  ['TOPIC_PUT_SIZE', 'bytes'],
]);
const groupCounters = new Map<string, 'messages' | 'bytes' | 'sentBack'>([
  ['GROUP_GET_NUMS', 'messages'],
  ['GROUP_GET_SIZE', 'bytes'],
  ['SNDBCK_PUT_NUMS', 'sentBack'],
]);

/** Serves VIEW_BROKER_STATS_DATA. As in RocketMQ, a key without traffic gets an error, which tools expect. */
export async function getStatsData(call: BrokerCall): Promise<Response> {
  const [name, key] = [
    requiredText(call.command.fields, 'statsName'),
    requiredText(call.command.fields, 'statsKey'),
  ];
  const statistics = statisticsOf(call);
  const counter = counterOf(call, name, key);
  const growths = counter && (await statistics.growths(counter));
  // rocketmq-exporter would overwrite the leader's figures with those of a former leader that is now an alias.
  if (growths === undefined || isAliasOnly(call))
    return { code: responseCodes.systemError, remark: `this broker has no statistics ${name} for ${key}` };
  const [statsMinute, statsHour, statsDay] = (['minute', 'hour', 'day'] as const)
    .map((window) => growths[window])
    .map(({ sum, perSecond }) => ({ sum: Math.round(sum), tps: perSecond }));
  return jsonResponse({ statsMinute, statsHour, statsDay });
}

/** Checks the caller's rights on what the key names. The key is the cluster name, a topic, or `topic@group`. */
function counterOf({ caller, classic }: BrokerCall, name: string, key: string): Counter | undefined {
  const [ofBroker, ofTopic, ofGroup] = [
    brokerCounters.get(name),
    topicCounters.get(name),
    groupCounters.get(name),
  ];
  if (ofBroker !== undefined) {
    unwrap(caller.administer());
    return key === caller.view.clusterName ? { of: 'broker', field: ofBroker } : undefined;
  }
  if (ofTopic !== undefined) {
    const topic = classicTopicKey(key);
    unwrap(classic.lookups.authorize({ topic }) ?? done(null));
    return { of: 'topic', topic, field: ofTopic };
  }
  if (ofGroup === undefined) return undefined;
  const [topicName = '', groupName = ''] = key.split('@');
  const [topic, group] = [classicTopicKey(topicName), queriedGroupKey(groupName)];
  unwrap(classic.lookups.authorize({ topic, group }) ?? done(null));
  return { of: 'group', topic, group, field: ofGroup };
}

/**
 * Serves GET_BROKER_CONFIG to administrators. It reports the RocketMQ keys that identify the broker, and Flotilla's own keys with
 * the prefix `flotilla.`. The configuration has only the paths of files with secrets, never their contents.
 */
export async function getBrokerConfig(call: BrokerCall): Promise<Response> {
  const { caller, front, brokerGroup, brokerName } = call;
  const { role, durability } = unwrap(await unwrap(caller.administer()).brokerStatus());
  const group = caller.view.groups.find(({ name }) => name === brokerGroup);
  const values = toFields({
    autoCreateSubscriptionGroup: true,
    autoCreateTopicEnable: front.settings.autoCreateTopics,
    brokerClusterName: caller.view.clusterName,
    brokerId: group && brokersById(group).findIndex(({ name }) => name === brokerName),
    brokerName: brokerGroup,
    brokerRole: role === 'leader' ? 'SYNC_MASTER' : 'SLAVE',
    flushDiskType: durability === 'fsync' ? 'SYNC_FLUSH' : 'ASYNC_FLUSH',
    ...Object.fromEntries(statisticsOf(call).settings.map(({ key, value }) => [`flotilla.${key}`, value])),
  });
  const lines = Object.entries(values).map(([key, value]) => `${key}=${escaped(value)}\n`);
  return { fields: { version: JSON.stringify(dataVersion) }, body: Buffer.from(lines.join('')) };
}

/** Escapes a value for a Java properties file. */
function escaped(value: string): string {
  return value.replaceAll(/[^ -[\]-~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
