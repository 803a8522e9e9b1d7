import { z } from 'zod';
import { defaultSite } from '../model/members.ts';
import { addressProblem, usualSpelling } from '../net/address.ts';
import { standardPorts, type OptionalProtocol } from '../net/optional-ports.ts';
import { archiveKeys } from './archive-config.ts';
import { avoidTable, formatAvoidTable } from './avoid-table.ts';
import { dashboardKeys } from './dashboard-config.ts';
import { classicBrokerKeys, classicRouteKeys } from './classic-config.ts';
import { gatewayWorkerKeys } from './gateway-workers.ts';
import { flag, key, lowerCase, type Key, wordsOf } from './key.ts';
import { mqttKeys } from './mqtt-config.ts';
import type { MemberAddress } from './types.ts';
import { consumerGroupKeys } from './consumer-group-keys.ts';
import { bytes, bytesOrUnlimited, bytesPerSecond, duration, formatByteLimit, integer } from './quantity.ts';
import { securityKeys } from './security-keys.ts';
import { formatBytes, formatDuration } from '../model/unit-syntax.ts';
import { quotaKeys } from './quota-keys.ts';
import { parseRangeId } from '../model/record-ranges.ts';

const NAME = z
  .string()
  .regex(/^[a-zA-Z0-9][a-zA-Z0-9._-]{0,62}$/, 'expected 1..63 letters, digits, ".", "_" or "-"');

const ADDRESS: z.ZodType<string> = z.string().transform((text, context) => {
  const fault = addressProblem(text);
  if (fault === undefined) return usualSpelling(text);
  context.addIssue(fault);
  return z.NEVER;
});

/** Whether the text is a valid name for a broker, broker group or cluster. */
export function isName(text: string): boolean {
  return NAME.safeParse(text).success;
}

function optionalPort(protocol: OptionalProtocol, clients: string): Key<string | undefined> {
  return key(ADDRESS.optional(), {
    type: 'host:port',
    scope: 'broker',
    about: `Address to listen on for ${clients}, usually with port ${standardPorts[protocol]}. The tls.* and auth.* keys apply to it. Default: ${protocol.toUpperCase()} is off.`,
  });
}

/** Parses a broker group member written as `NAME=PEER_ADDRESS,CLIENT_ADDRESS`, the format of flags and environment variables. */
function parseMember(value: unknown): unknown {
  if (typeof value !== 'string') return value;
  const match = /^([^=]+)=([^,]+),([^,]+)$/.exec(value);
  if (match === null) return value;
  return { name: match[1], peerAddress: match[2], clientAddress: match[3] };
}

const MEMBER: z.ZodType<MemberAddress> = z.preprocess(
  parseMember,
  z.strictObject(
    { name: NAME, peerAddress: ADDRESS, clientAddress: ADDRESS },
    'expected NAME=PEER_HOST:PORT,CLIENT_HOST:PORT',
  ),
);
const MEMBERS: z.ZodType<readonly MemberAddress[]> = z.preprocess(wordsOf(/[;\s]+/), z.array(MEMBER).min(1));

const PERCENT: z.ZodType<number> = z.coerce
  .string()
  .regex(/^\d{1,2}%$/, 'expected a percentage below 100%, for example 90%')
  .transform((text) => Number.parseInt(text, 10));

const TIME = z.iso
  .datetime({ offset: true, error: 'expected a time such as 2027-03-01T09:00:00Z' })
  .transform((text) => Date.parse(text));
const LEVEL = z.preprocess(lowerCase, z.enum(['fatal', 'error', 'warn', 'info', 'debug', 'trace', 'silent']));
const ADDRESSES: z.ZodType<readonly string[]> = z.preprocess(wordsOf(/[,;\s]+/), z.array(ADDRESS));

const clusterName = key(NAME, {
  type: 'name',
  about: 'Name of the cluster.',
  required: true,
});
const RECORD_RANGE = z.string().refine(parseRangeId, 'expected an id that `flotilla log replay` prints');
const adminListen = key(ADDRESS.optional(), {
  type: 'host:port',
  scope: 'broker',
  about: 'Address for /livez, /readyz, /startupz, /metrics and the dashboard (HTTP). Default: disabled.',
});
const internalAddresses = key(ADDRESSES, {
  type: 'list of host:port',
  about:
    'Addresses of load balancers whose clients can also reach the brokers directly. Official gRPC clients that are configured with one of them get routes to the brokers, instead of a route to the load balancer. Must be the same on all brokers and NameServers.',
  fallback: '',
  show: (list) => list.join(','),
});
const maxDelay = key(duration('1s', '36500d', '40d'), {
  type: 'duration',
  about:
    'Maximum delay of a delayed message. Set it on all brokers. A NameServer uses their value, and its own only if they have the default.',
  fallback: '40d',
  show: formatDuration,
});
const memoryBudget = key(bytes('32MiB', '1TiB', '512MiB').optional(), {
  type: 'size',
  scope: 'broker',
  about:
    "Memory for the messages that the clients of all protocols are sending and receiving. At the limit, clients are slowed down or refused. Default: a quarter of the container's memory limit or the machine's memory, between 64MiB and 512MiB.",
  show: (size) => (size === undefined ? '' : formatBytes(size)),
});
const stopTimeout = key(duration('1s', '1h', '15s'), {
  type: 'duration',
  about:
    "Timeout for a graceful shutdown. When it expires, the process exits immediately with code 1. The supervisor's grace period must cover it and, on a broker, `drainTimeout`.",
  fallback: '15s',
  show: formatDuration,
});
// The default covers the classic clients' 30-second route refresh, and the time to update the routes.
const drainTimeout = key(duration('0s', '1h', '35s'), {
  type: 'duration',
  about:
    'How long a broker keeps serving its classic clients after SIGTERM, so that they can move to other brokers. `stopTimeout` starts afterwards. 0s disables the wait.',
  fallback: '35s',
  show: formatDuration,
});
const logLevel = key(LEVEL, {
  type: 'fatal|error|warn|info|debug|trace|silent',
  about: 'Minimum level of the log lines written to stdout. Audit records are written at every level.',
  fallback: 'info',
});

function showMembers(members: readonly MemberAddress[]): string {
  return members.map((m) => `${m.name}=${m.peerAddress},${m.clientAddress}`).join(' ');
}

export const brokerKeys = {
  cluster: clusterName,
  group: key(NAME, {
    type: 'name',
    scope: 'group',
    about: 'Broker group (Raft group) that this broker belongs to.',
    required: true,
  }),
  name: key(NAME, {
    type: 'name',
    scope: 'broker',
    about: 'Name of this broker. Must be unique in the cluster and must never change.',
    required: true,
  }),
  site: key(NAME, {
    type: 'name',
    scope: 'broker',
    about: 'Site (data centre or region) of this broker. A learner at a site without voters is a standby.',
    fallback: defaultSite,
  }),
  dataDir: key(z.string().min(1), {
    type: 'path',
    scope: 'broker',
    about: 'Directory for the CommitLog and all other data of the broker.',
    required: true,
  }),
  listen: key(ADDRESS, {
    type: 'host:port',
    scope: 'broker',
    about:
      'Address to listen on for clients. Use 0.0.0.0 or [::] to listen on all interfaces. Clients connect to the address given in members.',
    fallback: '127.0.0.1:10911',
  }),
  peerListen: key(ADDRESS, {
    type: 'host:port',
    scope: 'broker',
    about:
      'Address to listen on for other brokers (Raft and forwarding). Brokers connect to the address given in members.',
    fallback: '127.0.0.1:10912',
  }),
  adminListen,
  internalAddresses,
  ...dashboardKeys,
  namesrv: key(ADDRESSES, {
    type: 'list of host:port',
    about: 'NameServers to register with.',
    fallback: '',
    show: (list) => list.join(','),
  }),
  members: key(MEMBERS, {
    type: 'list of NAME=PEER,CLIENT',
    scope: 'broker',
    about:
      'Initial members of the broker group: 1, 3 or 5 brokers, including this one, with their advertised addresses. Must be the same on all members. Use `flotilla cluster` to change the membership later. With raft.join, you only need to list this broker.',
    required: true,
    show: showMembers,
  }),
  'raft.electionTimeout': key(duration('50ms', '60s', '1s'), {
    type: 'duration',
    about:
      'How long a follower waits without a heartbeat before it starts an election. The actual timeout is randomized between this value and twice this value.',
    fallback: '1s',
    show: formatDuration,
  }),
  'raft.heartbeatInterval': key(duration('5ms', '10s', '100ms'), {
    type: 'duration',
    about: "Interval between the leader's heartbeats. Must be at most a third of raft.electionTimeout.",
    fallback: '100ms',
    show: formatDuration,
  }),
  'raft.join': key(flag, {
    type: 'true|false',
    scope: 'broker',
    about:
      'If the data directory is empty, always wait to be added by `flotilla cluster add` or `replace`. By default, the broker waits if a peer, a NameServer or the archive knows its broker group, and otherwise bootstraps the group.',
    fallback: 'false',
  }),
  'raft.bootstrapUntil': key(TIME.optional(), {
    type: 'time',
    scope: 'broker',
    about:
      'Until this time, such as 2027-03-01T09:00:00Z, a broker without data bootstraps a new, empty broker group even if a NameServer or the archive knows the old one. Has no effect with raft.join, or while a running peer has the old data.',
    show: (ms) => (ms === undefined ? '' : new Date(ms).toISOString()),
  }),
  rehearsal: key(flag, {
    type: 'true|false',
    scope: 'broker',
    about:
      "Run on a copy of a broker's disk without affecting its cluster. The broker ignores namesrv, archive.url and classic.address, and replicates only with other rehearsal brokers. Its data directory then always requires this key.",
    fallback: 'false',
  }),
  'raft.readMode': key(z.enum(['readIndex', 'lease']), {
    type: 'readIndex|lease',
    about:
      'How a leader confirms its leadership before it serves a read of offsets, progress or topics. readIndex waits for a majority to respond to a new round of heartbeats. lease trusts the heartbeats acknowledged within the last raft.electionTimeout, which relies on clocks and delays elections (docs/guarantees.md). Must be the same on all brokers in the group; with lease, so must raft.electionTimeout.',
    fallback: 'readIndex',
  }),
  'raft.transport': key(z.enum(['grpc', 'lane']), {
    type: 'grpc|lane',
    about:
      'Transport for Raft messages. lane needs less CPU time, and is used between two brokers that both have this setting (docs/internals/lanes.md).',
    fallback: 'grpc',
  }),
  'raft.preferredLeader': key(NAME.optional(), {
    type: 'name',
    scope: 'group',
    about:
      'Broker that becomes the leader whenever it is up to date. Must be the same on all brokers in the group. Default: no preference.',
  }),
  'commitLog.segmentBytes': key(bytes('1MiB', '4GiB', '1GiB'), {
    type: 'size',
    about:
      'Maximum size of a CommitLog segment file. Segments end earlier by age, and if the volume or commitLog.retention.maxBytes is small. Must be the same on all brokers in the group.',
    fallback: '1GiB',
    show: formatBytes,
  }),
  'commitLog.cacheBytes': key(bytes('1MiB', '1TiB', '64MiB'), {
    type: 'size',
    about: 'Size of the in-memory cache of recent batches, which serves reads by consumers and followers.',
    fallback: '64MiB',
    show: formatBytes,
  }),
  'commitLog.durability': key(z.enum(['fsync', 'page-cache']), {
    type: 'fsync|page-cache',
    about:
      'With fsync, a message is acknowledged after a majority of brokers has synced it to disk. With page-cache, it is written but not synced, so acknowledged messages can be lost if a majority loses power.',
    fallback: 'fsync',
  }),
  'commitLog.scrubBytesPerSecond': key(bytesPerSecond('0B', '1GiB', '2MiB'), {
    type: 'size per second',
    about:
      'Bytes per second that each of the three background scrubbers reads to find and repair damaged data. They check sealed segments, queue files and all other files. 0B disables scrubbing.',
    fallback: '2MiB',
    show: formatBytes,
  }),
  'commitLog.skipRecords': key(z.preprocess(wordsOf(/[\s,]+/), z.array(RECORD_RANGE)), {
    type: 'list of record ids',
    scope: 'group',
    about:
      'Committed records that the broker does not apply, because they crash every replica. `flotilla log replay` prints the value. Must be the same on all brokers in the group.',
    fallback: '',
    show: (list) => list.join(','),
  }),
  'commitLog.retention.maxAge': key(duration('1s', '36500d', '72h'), {
    type: 'duration',
    about:
      'A segment is deleted when all its messages are older than this. Messages that a consumer group has not consumed are kept, unless the topic is set to `--unconsumed drop`. Must be the same on all brokers in the group.',
    fallback: '72h',
    show: formatDuration,
  }),
  'commitLog.retention.maxBytes': key(bytesOrUnlimited('1MiB'), {
    type: 'size|unlimited',
    about:
      'Maximum size of the log. Above this size, the oldest segments are deleted. Messages that are still needed move to queue files, which do not count.',
    fallback: 'unlimited',
    show: formatByteLimit,
  }),
  'commitLog.retention.minSegments': key(integer(1, 1_000_000), {
    type: 'number',
    about:
      'Minimum number of sealed segments that `maxBytes` leaves. Age and disk usage can delete them too.',
    fallback: '2',
  }),
  'commitLog.disk.cleanupLimit': key(PERCENT.optional(), {
    type: 'percent',
    about:
      'Disk usage at which consumed messages are deleted regardless of their age. Must be below commitLog.disk.softLimit. Default: 54% of a small dedicated volume, rising to 76% of a large one.',
    show: (percent) => `${percent}%`,
  }),
  'commitLog.disk.softLimit': key(PERCENT, {
    type: 'percent',
    about: 'Disk usage at which the broker refuses the messages of all topics with DISK_FULL.',
    fallback: '90%',
    show: (percent) => `${percent}%`,
  }),
  'commitLog.disk.hardLimit': key(PERCENT, {
    type: 'percent',
    about: 'Disk usage at which the broker transfers its leadership. Must be above commitLog.disk.softLimit.',
    fallback: '95%',
    show: (percent) => `${percent}%`,
  }),
  'commitLog.disk.ballastBytes': key(bytes('0B', '16GiB', '64MiB'), {
    type: 'size',
    about:
      'Reserved disk space, at most 1% of the disk. It is freed at commitLog.disk.hardLimit, so that the broker can still vote and truncate its log.',
    fallback: '64MiB',
    show: formatBytes,
  }),
  ...securityKeys,
  ...classicBrokerKeys,
  'messages.maxDelay': maxDelay,
  'memory.budgetBytes': memoryBudget,
  ...gatewayWorkerKeys,
  ...consumerGroupKeys,
  ...quotaKeys,
  'sends.avoid': key(avoidTable, {
    type: 'rocketmq-5|rocketmq-4|off|list of LATENCY=TIME',
    about:
      'How long to avoid a slow broker group. If a commit takes LATENCY or longer, new messages for topics that span several groups go to the other groups for TIME. rocketmq-5 means 550ms=2s,1800ms=5s,3s=6s,5s=10s,15s=30s. rocketmq-4 means 550ms=30s,1s=1m,2s=2m,3s=3m,15s=10m.',
    fallback: 'rocketmq-5',
    show: formatAvoidTable,
  }),
  'transactions.firstCheck': key(duration('1s', '1h', '6s'), {
    type: 'duration',
    about:
      'Delay before the broker first checks the outcome of an open transaction with its producer, unless the message sets its own delay. Must be the same on all brokers in the group.',
    fallback: '6s',
    show: formatDuration,
  }),
  'transactions.checkInterval': key(duration('100ms', '1h', '30s'), {
    type: 'duration',
    about:
      'Interval between transaction checks. A transaction expires after 15 checks without an outcome. Must be the same on all brokers in the group.',
    fallback: '30s',
    show: formatDuration,
  }),
  'transactions.maxAge': key(duration('1m', '36500d', '24h'), {
    type: 'duration',
    about:
      'Age at which an open transaction expires, even if no producer was available to check it. Must be the same on all brokers in the group.',
    fallback: '24h',
    show: formatDuration,
  }),
  ...archiveKeys,
  'mqtt.listen': optionalPort('mqtt', 'MQTT clients over TCP, TLS and WebSocket'),
  ...mqttKeys,
  'amqp.listen': optionalPort('amqp', 'AMQP 1.0 and JMS clients over TCP and TLS'),
  'stomp.listen': optionalPort('stomp', 'STOMP clients over TCP, TLS and WebSocket'),
  separateQueuesAndTopics: key(flag, {
    type: 'true|false',
    about:
      'If false, what an AMQP or STOMP client sends to a queue also reaches the topic with the same name, and vice versa.',
    fallback: 'true',
  }),
  createTopicsOnUse: key(flag.optional(), {
    type: 'true|false',
    about:
      'Whether the broker creates a missing topic when an AMQP or STOMP client uses it. The user needs the right to create that topic. If false, the broker refuses the destination. Default: true for users with that right, and false for others.',
  }),
  'metrics.maxSeries': key(integer(0, 100_000), {
    type: 'number',
    about:
      'Maximum number of topics, and of topic and consumer group pairs, that get their own metric series. The busiest ones and those with the most lag are chosen, and the rest are aggregated.',
    fallback: '200',
  }),
  drainTimeout,
  stopTimeout,
  'log.level': logLevel,
} as const;

export const namesrvKeys = {
  cluster: clusterName,
  listen: key(ADDRESS, {
    type: 'host:port',
    about: 'Address to listen on for clients and brokers.',
    fallback: '127.0.0.1:9876',
  }),
  adminListen,
  internalAddresses,
  ...dashboardKeys,
  ...securityKeys,
  ...classicRouteKeys,
  'messages.maxDelay': maxDelay,
  'memory.budgetBytes': memoryBudget,
  stopTimeout,
  'log.level': logLevel,
} as const;

export type KeyTable = Readonly<Record<string, Key<unknown>>>;
export type Values<T> = { readonly [K in keyof T]: T[K] extends Key<infer V> ? V : never };
