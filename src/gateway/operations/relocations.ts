import { DecodeError } from '../../bytes/bytes.ts';
import { recordKind } from '../../commitlog/format/layout.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { messageRecord } from '../../model/message/message-record.ts';
import type {
  Departure,
  OfferedTopic,
  RelocationOffer,
  RelocationPlan,
  RelocationStep,
} from '../../model/relocation.ts';
import { readDeparted, writeDeparted } from '../../store/codecs/queue-ends.ts';
import { readLastTopic, writeLastTopic } from '../../store/codecs/topics.ts';
import {
  asLogged,
  bytes,
  flag,
  idHash,
  leaderGroup,
  listOf,
  nothing,
  numbers,
  optionalTail,
  struct,
  text,
  validated,
  varint,
} from './codecs.ts';
import type { Operation, Placed } from './operation.ts';
import { formatOfRecipients } from '../../model/message/recipient.ts';

const atTarget = {
  since: dataFormats.relocation,
  route: { to: 'broker group', brokerGroup: ({ brokerGroup }: Placed<unknown>) => brokerGroup },
  changes: true,
} as const;

const offeredTopic = struct<OfferedTopic>({
  config: asLogged(writeLastTopic, readLastTopic),
  queues: listOf(struct({ first: varint, needed: varint })),
});

const messageKinds = new Set<number>([
  recordKind.message,
  recordKind.pack,
  recordKind.delayed,
  recordKind.half,
]);

const storedRecord = validated(bytes, (record) => {
  const isWhole =
    record.length >= messageRecord.fixedBytes && record.readUInt32LE(messageRecord.bytes) === record.length;
  if (!isWhole || !messageKinds.has(record.readUInt8(messageRecord.kind)))
    throw new DecodeError('not a message record');
});

/** Starts or continues an attempt to relocate topics. */
export const offerTopics: Operation<Placed<RelocationOffer>, RelocationPlan> = {
  name: 'offerTopics',
  code: 232,
  ...atTarget,
  request: struct({
    brokerGroup: leaderGroup,
    source: text,
    history: varint,
    attempt: text,
    continues: flag,
    topics: listOf(offeredTopic),
    steps: optionalTail(varint, undefined, dataFormats.shortFreezes),
  }),
  result: struct({
    isActivated: flag,
    attempt: text,
    stepBytes: varint,
    clockOffsetMs: varint,
    topics: listOf(struct({ name: text, ends: numbers })),
  }),
  run: ({ relocationTarget }, offer, reply) => relocationTarget.offer(offer, reply),
};

/** Stores messages or state of the offered topics, or activates the topics. */
export const transferTopics: Operation<Placed<RelocationStep>, null> = {
  name: 'transferTopics',
  code: 233,
  ...atTarget,
  formatOf: ({ records, dropped }) =>
    dropped === undefined ? formatOfRecipients(records) : dataFormats.shortFreezes,
  request: struct({
    brokerGroup: leaderGroup,
    source: text,
    attempt: text,
    number: varint,
    records: listOf(storedRecord),
    state: bytes,
    isLast: flag,
    dropped: optionalTail(listOf(idHash), undefined),
  }),
  result: nothing,
  extraBytes: ({ records, state }) => records.reduce((sum, { length }) => sum + length, state.length),
  run: ({ relocationTarget }, step, reply) => relocationTarget.step(step, reply),
};

/** Records at the topics' home where the queues of a retiring broker group end. */
export const recordDepartures: Operation<Placed<{ readonly departures: readonly Departure[] }>, null> = {
  name: 'recordDepartures',
  code: 137,
  ...atTarget,
  since: dataFormats.departedQueues,
  request: struct({
    brokerGroup: leaderGroup,
    departures: listOf(
      struct<Departure>({ topic: text, departed: { write: writeDeparted, read: readDeparted } }),
    ),
  }),
  result: nothing,
  run: ({ relocationTarget }, { departures }, reply) => relocationTarget.recordDepartures(departures, reply),
};
