import { limits, type ClassicSend } from '../../../gateway/api.ts';
import type { Handling } from '../../../model/classic/record.ts';
import { decodeBatch, type BatchEntry } from '../../../proto/remoting/batch.ts';
import { delayLevelMs, propertyNames, requestCodes } from '../../../proto/remoting/codes.ts';
import type { Command } from '../../../proto/remoting/command.ts';
import {
  optionalBool,
  optionalInt,
  optionalLong,
  optionalText,
  requiredText,
} from '../../../proto/remoting/fields.ts';
import { RemotingFormatError } from '../../../proto/remoting/format-error.ts';
import { uniqueKeyGenerator } from '../../../proto/remoting/message-id.ts';
import { decodeProperties, propertiesSize } from '../../../proto/remoting/properties.ts';
import { mapInTurns } from '../../../runtime/map-in-turns.ts';
import { systemNames } from '../../../model/classic/content.ts';
import type { Clock } from '../../../runtime/clock.ts';

/** The header of a send. */
export interface SendHeader {
  readonly producerGroup: string;
  readonly topic: string;
  readonly defaultQueues: number;
  readonly queue: number | undefined;
  readonly sysFlag: number;
  readonly bornMs: number;
  readonly flag: number;
  readonly properties: string;
  readonly reconsumeTimes: number;
  readonly maxReconsumeTimes: number | undefined;
  readonly isBatch: boolean;
}

const longNames = {
  a: 'producerGroup',
  b: 'topic',
  d: 'defaultTopicQueueNums',
  e: 'queueId',
  f: 'sysFlag',
  g: 'bornTimestamp',
  h: 'flag',
  i: 'properties',
  j: 'reconsumeTimes',
  l: 'maxReconsumeTimes',
  m: 'batch',
} as const;
const shortNames = {
  a: 'a',
  b: 'b',
  d: 'd',
  e: 'e',
  f: 'f',
  g: 'g',
  h: 'h',
  i: 'i',
  j: 'j',
  l: 'l',
  m: 'm',
} as const;

/** The maximum number of messages in one batch. Clients limit only a batch's size, to 4 MiB. */
export const batchMessagesMax = 65_536;
/** The maximum number of properties and keys of all messages in one batch. */
export const batchPropertiesMax = 524_288;

const weightOf = ({ properties }: BatchEntry): number => 1 + properties.length / 64;

/** The properties that describe one request or one delivery. A consumer that forwards a message sends them back. */
export const transient = [
  propertyNames.wait,
  propertyNames.minOffset,
  propertyNames.maxOffset,
  propertyNames.consumeStartTime,
  propertyNames.cluster,
  propertyNames.region,
  propertyNames.traceOn,
];

const newUniqueKey = uniqueKeyGenerator();

const sendNames = new Map<number, { readonly b: string; readonly g: string }>([
  [requestCodes.sendMessage, longNames],
  [requestCodes.sendMessageV2, shortNames],
  [requestCodes.sendBatchMessage, shortNames],
]);

/**
 * Returns the unvalidated topic and born time of a send that may be dropped. A one-way send gets no response, and a consumer's retry
 * settles a message, so these are never dropped.
 */
export function peekSend({
  code,
  fields,
  isOneWay,
}: Pick<Command, 'code' | 'fields' | 'isOneWay'>): { topic: string; bornMs: number } | undefined {
  const names = sendNames.get(code);
  if (names === undefined || isOneWay) return undefined;
  const topic = fields[names.b] ?? '';
  return topic.includes('%RETRY%') ? undefined : { topic, bornMs: Number(fields[names.g]) };
}

/** @throws RemotingFormatError */
export function readSendHeader({ code, fields }: Command): SendHeader {
  const names =
    code === requestCodes.sendMessage || code === requestCodes.sendReplyMessage ? longNames : shortNames;
  const number = (name: string, fallback = 0): number => optionalInt(fields, name) ?? fallback;
  const queue = number(names.e, -1);
  return {
    producerGroup: optionalText(fields, names.a) ?? '',
    topic: requiredText(fields, names.b),
    defaultQueues: number(names.d, 4),
    queue: queue < 0 ? undefined : queue,
    sysFlag: number(names.f),
    bornMs: optionalLong(fields, names.g) ?? 0,
    flag: number(names.h),
    properties: fields[names.i] ?? '',
    reconsumeTimes: Math.max(0, number(names.j)),
    maxReconsumeTimes: optionalInt(fields, names.l),
    isBatch: optionalBool(fields, names.m) ?? false,
  };
}

/**
 * Returns the messages of a send.
 * @param body the request's body, decompressed
 * @throws RemotingFormatError
 */
export function readMessages(
  header: SendHeader,
  body: Buffer,
  { topic, bornHost, nowMs }: { readonly topic: string; readonly bornHost: string; readonly nowMs: number },
  clock: Clock,
): ClassicSend[] | Promise<ClassicSend[]> {
  const { bornMs, reconsumeTimes, isBatch } = header;
  const entries = isBatch
    ? decodeBatch(body, batchMessagesMax)
    : [{ flag: header.flag, body, properties: header.properties }];
  let count = 0;
  const read = (entry: (typeof entries)[number]): ClassicSend => {
    propertiesSize(entry.properties);
    const properties = decodeProperties(entry.properties);
    if (isBatch) count += properties.size + (properties.get(systemNames.keys)?.split(' ').length ?? 0);
    if (count > batchPropertiesMax)
      throw new RemotingFormatError(
        `the batch has more than ${batchPropertiesMax} properties and keys; split it`,
      );
    for (const name of transient) properties.delete(name);
    if (!properties.has(propertyNames.uniqueKey))
      properties.set(propertyNames.uniqueKey, newUniqueKey(nowMs));
    const handling = handlingOf(properties, header, nowMs);
    if (isBatch && handling.type !== 'NORMAL')
      throw new RemotingFormatError('a batch cannot contain delayed or transactional messages');
    return {
      content: { topic, body: entry.body, properties, flag: entry.flag, reconsumeTimes, bornMs, bornHost },
      handling,
    };
  };
  return mapInTurns(entries, weightOf, read, clock);
}

const normal: Handling = { type: 'NORMAL' };

function handlingOf(properties: Map<string, string>, { producerGroup }: SendHeader, nowMs: number): Handling {
  if (properties.get(propertyNames.transactionPrepared) === 'true') {
    if (!properties.has(propertyNames.producerGroup))
      properties.set(propertyNames.producerGroup, producerGroup);
    const immunitySeconds = numberOf(properties, propertyNames.checkImmunitySeconds) ?? -1;
    return {
      type: 'TRANSACTION',
      timeMs: immunitySeconds < 0 ? undefined : Math.min(immunitySeconds * 1000, limits.recoveryMs),
    };
  }
  const timeMs = deliveryMs(properties, nowMs);
  return timeMs === undefined ? normal : { type: 'DELAY', timeMs: Math.max(0, timeMs) };
}

/** Returns the time at which a delayed message is due, or undefined if the message has no delay. */
function deliveryMs(properties: ReadonlyMap<string, string>, nowMs: number): number | undefined {
  const level = numberOf(properties, propertyNames.delayLevel) ?? 0;
  if (level > 0) return nowMs + delayLevelMs(level);
  const seconds = numberOf(properties, propertyNames.timerDelaySec);
  const delayMs = seconds === undefined ? numberOf(properties, propertyNames.timerDelayMs) : seconds * 1000;
  return delayMs === undefined ? numberOf(properties, propertyNames.timerDeliverMs) : nowMs + delayMs;
}

/** @throws RemotingFormatError if the property is set and is not an integer */
export function numberOf(properties: ReadonlyMap<string, string>, name: string): number | undefined {
  const text = properties.get(name);
  if (text === undefined) return undefined;
  if (!/^-?\d{1,19}$/.test(text)) throw new RemotingFormatError(`the property ${name} must be an integer`);
  return Number(text);
}
