import { DecodeError, pick, type Reader, type Writer } from '../../bytes/bytes.ts';
import { readPlacement, writePlacement } from '../../model/placement.ts';
import {
  backlogPolicies,
  changedTopic,
  namesRetention,
  retentionOf,
  type TopicRetentionChange,
  permissions,
  type TopicChange,
  type TopicConfig,
  type TopicIndex,
  topicIndexes,
  topicTypes,
} from '../../model/topics.ts';
import { readPeriod, writePeriod } from './periods.ts';

/**
 * Flag bits that are stored in the same byte as a topic's permission. Older releases never set these bits. A topic that an older
 * release stored therefore keeps its unconsumed messages and has no quotas.
 */
const topicFlag = { autoDelete: 0x10, retention: 0x20, quotas: 0x40, dropsUnconsumed: 0x80 } as const;

/**
 * Writes the topic's `index` setting. The caller must write this setting after the settings that older releases know, because
 * older releases ignore only trailing bytes.
 */
export function writeIndex(writer: Writer, { index }: Pick<TopicChange, 'index'>): void {
  if (index !== undefined) writer.u8(topicIndexes.indexOf(index));
}

export function readIndex(reader: Reader): TopicIndex | undefined {
  return reader.remaining > 0 ? pick(topicIndexes, reader.u8()) : undefined;
}

/**
 * Writes the topic settings that `writeTopic` omits: `index` and the placement. The caller must write nothing after them, because
 * the decoder treats all remaining bytes as part of these settings.
 */
export function writeLaterSettings(writer: Writer, { index, placement }: TopicConfig): void {
  writeIndex(writer, { index: placement === undefined ? index : (index ?? 'on') });
  if (placement !== undefined) writePlacement(writer, placement);
}

export function readLaterSettings(reader: Reader, config: TopicConfig): TopicConfig {
  const indexed = changedTopic(config, { name: config.name, index: readIndex(reader) });
  return reader.remaining === 0 ? indexed : { ...indexed, placement: readPlacement(reader) };
}

/**
 * Writes a topic's whole configuration. The caller must write nothing after it, because the decoder reads to the end of the
 * buffer.
 */
export function writeLastTopic(writer: Writer, config: TopicConfig): void {
  writeTopic(writer, config);
  writeLaterSettings(writer, config);
}

export function readLastTopic(reader: Reader): TopicConfig {
  return readLaterSettings(reader, readTopic(reader));
}

/** Writes a topic's configuration, except for `index` and the placement, which were added in later releases. */
export function writeTopic(writer: Writer, config: TopicConfig): void {
  writer.string(config.name).u8(topicTypes.indexOf(config.type)).varint(config.queues);
  const { maxSendRate = 0, maxSendBytes = 0 } = config;
  const hasQuotas = maxSendRate + maxSendBytes > 0;
  const retention = namesRetention(config) ? retentionOf(config) : config;
  writer.u8(
    permissions.indexOf(config.permission) +
      (namesRetention(retention) ? topicFlag.retention : 0) +
      (config.autoDeleteMs === undefined ? 0 : topicFlag.autoDelete) +
      (hasQuotas ? topicFlag.quotas : 0) +
      (config.unconsumed === 'drop' ? topicFlag.dropsUnconsumed : 0),
  );
  if (config.autoDeleteMs !== undefined) writer.varint(config.autoDeleteMs);
  if (hasQuotas) writer.varint(maxSendRate).varint(maxSendBytes);
  writeRetention(writer, retention);
}

export function readTopic(reader: Reader): TopicConfig {
  const name = reader.string();
  const type = pick(topicTypes, reader.u8());
  const queues = reader.varint();
  const flags = reader.u8();
  const config = {
    name,
    type,
    queues,
    permission: pick(permissions, flags % topicFlag.autoDelete),
    ...((flags & topicFlag.autoDelete) !== 0 && { autoDeleteMs: reader.varint() }),
  };
  const hasQuotas = (flags & topicFlag.quotas) !== 0;
  return changedTopic(config, {
    name,
    unconsumed: (flags & topicFlag.dropsUnconsumed) === 0 ? 'keep' : 'drop',
    maxSendRate: hasQuotas ? reader.varint() : 0,
    maxSendBytes: hasQuotas ? reader.varint() : 0,
    ...((flags & topicFlag.retention) !== 0 && readRetention(reader)),
  });
}

/** Writes a byte with one bit for each retention setting that is present, and then their values. Writes nothing if none is. */
function writeRetention(writer: Writer, retention: TopicRetentionChange): void {
  if (!namesRetention(retention)) return;
  const { retentionMs, maxBacklogBytes, maxBacklogMessages, backlogPolicy } = retention;
  const values = [retentionMs, maxBacklogBytes, maxBacklogMessages, backlogPolicy];
  writer.u8(values.reduce<number>((bits, value, at) => (value === undefined ? bits : bits | (1 << at)), 0));
  if (retentionMs !== undefined) writePeriod(writer, retentionMs);
  if (maxBacklogBytes !== undefined) writer.varint(maxBacklogBytes);
  if (maxBacklogMessages !== undefined) writer.varint(maxBacklogMessages);
  if (backlogPolicy !== undefined) writer.u8(backlogPolicies.indexOf(backlogPolicy));
}

function readRetention(reader: Reader): TopicRetentionChange {
  const bits = reader.u8();
  if (bits > 0b1111) throw new DecodeError('a topic has unknown retention settings');
  const has = (at: number): boolean => (bits & (1 << at)) !== 0;
  return {
    ...(has(0) && { retentionMs: readPeriod(reader) }),
    ...(has(1) && { maxBacklogBytes: reader.varint() }),
    ...(has(2) && { maxBacklogMessages: reader.varint() }),
    ...(has(3) && { backlogPolicy: pick(backlogPolicies, reader.u8()) }),
  };
}

/** The flag bits that say which settings an encoded topic change contains. */
const named = {
  queues: 1,
  permission: 2,
  unconsumed: 4,
  maxSendRate: 8,
  maxSendBytes: 16,
  mixed: 32,
  retention: 64,
} as const;
const allNamed = 127;
const settings = ['queues', 'permission', 'unconsumed', 'maxSendRate', 'maxSendBytes'] as const;

/**
 * Writes a change to a topic's settings. The caller must write nothing after it, because the decoder reads to the end of the
 * buffer.
 */
export function writeTopicChange(writer: Writer, change: TopicChange): void {
  const { name, queues, permission, unconsumed, maxSendRate, maxSendBytes } = change;
  const flags =
    settings.reduce((sum, setting) => sum + (change[setting] === undefined ? 0 : named[setting]), 0) +
    (change.type === 'MIXED' ? named.mixed : 0) +
    (namesRetention(change) ? named.retention : 0);
  writer.string(name).u8(flags);
  if (queues !== undefined) writer.varint(queues);
  if (permission !== undefined) writer.u8(permissions.indexOf(permission));
  if (unconsumed !== undefined) writer.u8(unconsumed === 'drop' ? 1 : 0);
  if (maxSendRate !== undefined) writer.varint(maxSendRate);
  if (maxSendBytes !== undefined) writer.varint(maxSendBytes);
  writeRetention(writer, change);
  writeIndex(writer, change);
}

export function readTopicChange(reader: Reader): TopicChange {
  const name = reader.string();
  const flags = reader.u8();
  if (flags > allNamed) throw new DecodeError(`a change of topic ${name} contains unknown settings`);
  const has = (flag: number): boolean => (flags & flag) !== 0;
  const queues = has(named.queues) ? reader.varint() : undefined;
  const permission = has(named.permission) ? pick(permissions, reader.u8()) : undefined;
  const unconsumed = has(named.unconsumed) ? (reader.u8() === 1 ? 'drop' : 'keep') : undefined;
  const maxSendRate = has(named.maxSendRate) ? reader.varint() : undefined;
  const maxSendBytes = has(named.maxSendBytes) ? reader.varint() : undefined;
  const change: TopicChange = {
    name,
    queues,
    permission,
    unconsumed,
    maxSendRate,
    maxSendBytes,
    ...(has(named.retention) && readRetention(reader)),
    index: readIndex(reader),
  };
  return has(named.mixed) ? { ...change, type: 'MIXED' } : change;
}
