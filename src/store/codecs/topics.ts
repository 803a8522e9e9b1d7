import { DecodeError, pick, type Reader, type Writer } from '../../bytes/bytes.ts';
import { readPlacement, writePlacement } from '../../model/placement.ts';
import {
  changedTopic,
  permissions,
  type TopicChange,
  type TopicConfig,
  type TopicIndex,
  topicIndexes,
  topicTypes,
} from '../../model/topics.ts';

/**
 * Flag bits that are stored in the same byte as a topic's permission. Older releases never set these bits. A topic that an older
 * release stored therefore keeps its unconsumed messages and has no quotas.
 */
const topicFlag = { quotas: 0x40, dropsUnconsumed: 0x80 } as const;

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
  writer.u8(
    permissions.indexOf(config.permission) +
      (hasQuotas ? topicFlag.quotas : 0) +
      (config.unconsumed === 'drop' ? topicFlag.dropsUnconsumed : 0),
  );
  if (hasQuotas) writer.varint(maxSendRate).varint(maxSendBytes);
}

export function readTopic(reader: Reader): TopicConfig {
  const name = reader.string();
  const type = pick(topicTypes, reader.u8());
  const queues = reader.varint();
  const flags = reader.u8();
  const config = { name, type, queues, permission: pick(permissions, flags % topicFlag.quotas) };
  const hasQuotas = (flags & topicFlag.quotas) !== 0;
  return changedTopic(config, {
    name,
    unconsumed: (flags & topicFlag.dropsUnconsumed) === 0 ? 'keep' : 'drop',
    maxSendRate: hasQuotas ? reader.varint() : 0,
    maxSendBytes: hasQuotas ? reader.varint() : 0,
  });
}

/** The flag bits that say which settings an encoded topic change contains. */
const named = {
  queues: 1,
  permission: 2,
  unconsumed: 4,
  maxSendRate: 8,
  maxSendBytes: 16,
  mixed: 32,
} as const;
const allNamed = 63;
const settings = ['queues', 'permission', 'unconsumed', 'maxSendRate', 'maxSendBytes'] as const;

/**
 * Writes a change to a topic's settings. The caller must write nothing after it, because the decoder reads to the end of the
 * buffer.
 */
export function writeTopicChange(writer: Writer, change: TopicChange): void {
  const { name, queues, permission, unconsumed, maxSendRate, maxSendBytes } = change;
  const flags =
    settings.reduce((sum, setting) => sum + (change[setting] === undefined ? 0 : named[setting]), 0) +
    (change.type === 'MIXED' ? named.mixed : 0);
  writer.string(name).u8(flags);
  if (queues !== undefined) writer.varint(queues);
  if (permission !== undefined) writer.u8(permissions.indexOf(permission));
  if (unconsumed !== undefined) writer.u8(unconsumed === 'drop' ? 1 : 0);
  if (maxSendRate !== undefined) writer.varint(maxSendRate);
  if (maxSendBytes !== undefined) writer.varint(maxSendBytes);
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
    index: readIndex(reader),
  };
  return has(named.mixed) ? { ...change, type: 'MIXED' } : change;
}
