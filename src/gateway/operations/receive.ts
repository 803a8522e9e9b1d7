import { done } from '../../errors/outcome.ts';
import type {
  AckEntry,
  AckRequest,
  AckResult,
  ChangeInvisibleRequest,
  DeadLetterRequest,
  Delivery,
  EndReceivesRequest,
  GiveBackRequest,
  PeekRequest,
  PeekResult,
  ReceiveRequest,
} from '../../store/api.ts';
import { leaseLimits } from '../../store/consumers/lease-limits.ts';
import { messagesIn } from '../../store/messages/runs.ts';
import { DecodeError, Reader, Writer } from '../../bytes/bytes.ts';
import { laterHandle } from '../../proto/consume/method.ts';
import { hasCause } from '../../proto/consume/requests.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { packLimits } from '../../model/message/pack/layout.ts';
import { ackCombiner } from './ack-combiner.ts';
import {
  enumOf,
  filterCodec,
  formatOfFilter,
  listOf,
  nothing,
  numbers,
  struct,
  text,
  texts,
  varint,
  whole,
  wholeNumber,
  optional,
} from './codecs.ts';
import { smallRequestBytes, type Operation } from './operation.ts';
import { receivedRecords } from './records.ts';

/**
 * The value of the receive request's queue field that means "any queue". Gateways always send this value and ignore the queue
 * that the client named, because clients pick a queue arbitrarily.
 */
const anyQueue = 0;
const receiveFlag = {
  autoRenew: 1,
  early: 2,
  selective: 4,
  drain: 8,
  epoch: 16,
  onePerGroup: 32,
  issued: 64,
} as const;
type ReceiveFlags = Pick<
  ReceiveRequest,
  'autoRenew' | 'isEarly' | 'isSelective' | 'isDrain' | 'epoch' | 'isOnePerGroup' | 'issuedMs'
>;

function readReceiveFlags(reader: Reader): ReceiveFlags {
  const flags = reader.u8();
  return {
    autoRenew: (flags & receiveFlag.autoRenew) !== 0,
    ...((flags & receiveFlag.early) !== 0 && { isEarly: true }),
    ...((flags & receiveFlag.selective) !== 0 && { isSelective: true }),
    ...((flags & receiveFlag.drain) !== 0 && { isDrain: true }),
    ...((flags & receiveFlag.onePerGroup) !== 0 && { isOnePerGroup: true }),
    ...((flags & receiveFlag.epoch) !== 0 && { epoch: reader.varint() }),
    ...((flags & receiveFlag.issued) !== 0 && { issuedMs: reader.varint() }),
  };
}

function encodeReceiveFlags(
  { autoRenew, isEarly, isSelective, isDrain, isOnePerGroup }: ReceiveFlags,
  format: number,
): number {
  return (
    (autoRenew ? receiveFlag.autoRenew : 0) +
    (isEarly === true && format >= dataFormats.releases ? receiveFlag.early : 0) +
    (isSelective === true ? receiveFlag.selective : 0) +
    (isDrain === true && format >= dataFormats.selectors ? receiveFlag.drain : 0) +
    (isOnePerGroup === true && format >= dataFormats.onePerGroup ? receiveFlag.onePerGroup : 0)
  );
}

function writeReceiveFlags(writer: Writer, request: ReceiveFlags, format: number): void {
  const epoch = format < dataFormats.streamEpochs ? undefined : request.epoch;
  const issuedMs = format < dataFormats.receiveTimes ? undefined : request.issuedMs;
  writer.u8(
    encodeReceiveFlags(request, format) +
      (epoch === undefined ? 0 : receiveFlag.epoch) +
      (issuedMs === undefined ? 0 : receiveFlag.issued),
  );
  if (epoch !== undefined) writer.varint(epoch);
  if (issuedMs !== undefined) writer.varint(issuedMs);
}

/** A leader that predates `isOnePerGroup` keeps the same order with a batch of one message. */
function batchSizeFor({ batchSize, isOnePerGroup }: ReceiveRequest, format: number): number {
  return isOnePerGroup === true && format < dataFormats.onePerGroup ? 1 : whole(batchSize);
}

export const receive: Operation<ReceiveRequest, readonly Delivery[]> = {
  name: 'receive',
  records: receivedRecords,
  code: 2,
  formatOf: formatOfFilter,
  route: {
    to: 'topic',
    topic: ({ topic }) => topic,
    ofSeveral: (request, receiveFromAny) => receiveFromAny(request),
  },
  changes: true,
  waits: true,
  request: {
    write(writer, request, format = dataFormats.first) {
      writer.string(request.group).string(request.topic).varint(anyQueue);
      filterCodec.write(writer, request.filter);
      writer.varint(batchSizeFor(request, format)).varint(whole(request.invisibleMs));
      writeReceiveFlags(writer, request, format);
      writer.string(request.clientId).string(request.attemptId).varint(whole(request.pollMs));
      // Omit `runBytes` for a leader that predates packs. Such a leader returns messages individually.
      if (format >= dataFormats.packs && request.runBytes !== undefined)
        writer.varint(whole(request.runBytes));
    },
    read(reader, brokerGroup) {
      const [group, topic] = [reader.string(), reader.string()];
      reader.varint();
      const request = {
        group,
        topic,
        filter: filterCodec.read(reader, brokerGroup),
        batchSize: reader.varint(),
        invisibleMs: reader.varint(),
        ...readReceiveFlags(reader),
        clientId: reader.string(),
        attemptId: reader.string(),
        pollMs: reader.varint(),
      };
      return reader.remaining > 0 ? Object.assign(request, { runBytes: reader.varint() }) : request;
    },
  },
  result: listOf({
    write(writer, { record, attempt, handle, invisibleMs }) {
      writer.sharedBytes(record).varint(attempt).string(handle).varint(whole(invisibleMs));
    },
    read: (reader) => ({
      record: reader.sharedBytes(),
      attempt: reader.varint(),
      handle: reader.string(),
      invisibleMs: reader.varint(),
    }),
  }),
  extraBytes: ({ filter }) => filter.expression.length,
  giveBack: ({ group, topic }, deliveries) =>
    deliveries.map(({ handle, record }) => ({
      group,
      topic,
      handle,
      count: messagesIn(record),
      invisibleMs: 0,
      isUntouched: true,
    })),
  leasesTo: ({ autoRenew, clientId }, { length }) => (autoRenew && length > 0 ? clientId : undefined),
  forRetry: (request, elapsedMs) => ({
    ...request,
    pollMs: whole(request.pollMs - elapsedMs),
    ...(request.issuedMs !== undefined && { issuedMs: request.issuedMs + Math.max(1, whole(elapsedMs)) }),
  }),
  // A hosted consumer's retry needs a new `issuedMs`, or the leader would treat it as a late copy (S63).
  withoutWait: (request) => (request.issuedMs === undefined ? { ...request, pollMs: 0 } : undefined),
  run: ({ receives }, request, reply) => receives.receive(request, reply),
};

export const endReceives: Operation<EndReceivesRequest, null> = {
  name: 'endReceives',
  code: 150,
  since: dataFormats.selectors,
  route: { to: 'topic', topic: ({ topic }) => topic, multiGroup: { to: 'parts', join: () => null } },
  changes: false,
  request: struct({ group: text, topic: text, attemptIds: texts }),
  result: nothing,
  run: ({ receives }, request, reply) => receives.endReceives(request, reply),
};

/** Asks a leader whether a receive call would return messages, without leasing any. */
export const peek: Operation<PeekRequest, PeekResult> = {
  name: 'peek',
  code: 34,
  formatOf: formatOfFilter,
  since: dataFormats.spread,
  route: { to: 'topic', topic: ({ topic }) => topic },
  changes: false,
  waits: true,
  request: {
    write(writer, { hasBegunElsewhere = false, runBytes = 0, ...request }, format) {
      receive.request.write(writer, { ...request, runBytes }, format);
      writer.u8(hasBegunElsewhere ? 1 : 0);
    },
    read(reader, brokerGroup) {
      const request = receive.request.read(reader, brokerGroup);
      return { ...request, hasBegunElsewhere: reader.remaining > 0 && reader.u8() === 1 };
    },
  },
  result: struct({ has: enumOf(['nothing', 'messages', 'attempt']), queueId: varint }),
  extraBytes: ({ filter }) => filter.expression.length,
  forRetry: (request, elapsedMs) => ({ ...request, pollMs: whole(request.pollMs - elapsedMs) }),
  run: ({ receives }, request, reply) => receives.peek(request, reply),
};

const ackEntries = listOf<AckEntry>({
  write: (writer, { handle, messageId }) => void writer.string(handle).string(messageId),
  read: (reader) => ({ handle: reader.string(), messageId: reader.string() }),
});

function isRun({ count = 1 }: AckEntry): boolean {
  return count > 1;
}

function singleEntries(entry: AckEntry): readonly AckEntry[] {
  const { handle, messageId, count = 1 } = entry;
  if (count === 1) return [entry];
  return Array.from({ length: count }, (_, index) => ({ handle: laterHandle(handle, index), messageId }));
}

/** Reads the number of messages in a run (consecutive messages that were leased together). */
function runCount(reader: Reader): number {
  const count = reader.varint();
  if (count > packLimits.messages) throw new DecodeError(`a run of ${count} messages exceeds the pack limit`);
  return count;
}

export const ack: Operation<AckRequest, AckResult> = {
  name: 'ack',
  code: 4,
  route: {
    to: 'handle',
    topic: ({ topic }) => topic,
    handles: ({ entries }) => entries.map(({ handle }) => handle),
    join: ([first = [], ...others]) =>
      done(first.map((result, at) => (others.some((other) => other[at] === 'ok') ? 'ok' : result))),
  },
  changes: true,
  request: {
    write(writer, { group, topic, entries }, format = dataFormats.first) {
      writer.string(group).string(topic);
      // A leader that predates packs cannot acknowledge a range of messages, so send it one receipt handle per message.
      const takesRuns = format >= dataFormats.packs;
      ackEntries.write(writer, takesRuns ? entries : entries.flatMap(singleEntries));
      if (takesRuns && entries.some(isRun)) for (const { count = 1 } of entries) writer.varint(count);
    },
    read(reader, brokerGroup) {
      const place = { group: reader.string(), topic: reader.string() };
      const entries = ackEntries.read(reader, brokerGroup);
      const hasRuns = reader.remaining > 0;
      return {
        ...place,
        entries: hasRuns ? entries.map((entry) => ({ ...entry, count: runCount(reader) })) : entries,
      };
    },
  },
  result: listOf({
    write: (writer, result) => void writer.u8(result === 'ok' ? 1 : 0),
    read: (reader) => (reader.u8() === 1 ? 'ok' : 'invalid'),
  }),
  combiner: ackCombiner,
  extraBytes: ({ entries }) => entries.length * smallRequestBytes,
  run: ({ acks }, request, reply) => acks.ack(request, reply),
};

/** Reports for each message whether its receipt handle is still valid. */
export const checkLeases: Operation<AckRequest, AckResult> = {
  ...ack,
  name: 'checkLeases',
  code: 47,
  since: dataFormats.releases,
  changes: false,
  combiner: undefined,
  run: ({ leaseChecks }, request, reply) => leaseChecks.check(request, reply),
};

/** Reports that a front still holds these messages. */
export const confirmLeases: Operation<AckRequest, null> = {
  name: 'confirmLeases',
  code: 222,
  since: dataFormats.leaseConfirmations,
  route: {
    to: 'handle',
    topic: ({ topic }) => topic,
    handles: ({ entries }) => entries.map(({ handle }) => handle),
    join: () => done(null),
  },
  changes: false,
  request: ack.request,
  result: nothing,
  extraBytes: ({ entries }) => entries.reduce((sum, { handle }) => sum + handle.length, 0),
  run: ({ leaseChecks }, request, reply) => leaseChecks.confirm(request, reply),
};

const ofHandle = {
  to: 'handle',
  topic: ({ topic }: { readonly topic: string }) => topic,
  handles: ({ handle }: { readonly handle: string }) => [handle],
} as const;

export const changeInvisible: Operation<ChangeInvisibleRequest, string> = {
  name: 'changeInvisible',
  code: 5,
  route: ofHandle,
  changes: true,
  request: struct({ group: text, topic: text, handle: text, invisibleMs: wholeNumber, operationId: text }),
  result: text,
  run: ({ acks }, request, reply) => acks.changeInvisible(request, reply),
};

/**
 * Gives back consecutive messages that were leased together. Returns the ranges of messages whose leases had already been lost,
 * as `[start, count, start, count, ...]` with zero-based indexes. If the request is retried after it has succeeded, the retry
 * succeeds for the messages that still wait for their delayed redelivery, and reports the other leases as lost.
 */
export const giveBackLeases: Operation<GiveBackRequest, readonly number[]> = {
  name: 'giveBackLeases',
  code: 28,
  since: dataFormats.packs,
  route: ofHandle,
  changes: true,
  request: {
    write(writer, request, format = dataFormats.first) {
      const { group, topic, handle, count, invisibleMs, isUntouched, isByPolicy, error = '' } = request;
      writer.string(group).string(topic).string(handle).varint(count).varint(whole(invisibleMs));
      const hasDied = request.hasDied === true && format >= dataFormats.crashes;
      if (hasDied || (format >= dataFormats.releases && hasCause(request)))
        writer
          .u8(isUntouched === true ? 1 : 0)
          .u8(isByPolicy === true ? 1 : 0)
          .string(error);
      if (hasDied) writer.u8(1);
    },
    read: (reader) => ({
      group: reader.string(),
      topic: reader.string(),
      handle: reader.string(),
      count: runCount(reader),
      invisibleMs: reader.varint(),
      ...(reader.remaining > 0 && {
        isUntouched: reader.u8() === 1,
        isByPolicy: reader.u8() === 1,
        error: reader.string(),
      }),
      ...(reader.remaining > 0 && { hasDied: reader.u8() === 1 }),
    }),
  },
  result: numbers,
  run: ({ giveBacks }, request, reply) => giveBacks.giveBack(request, reply),
};

/** Several runs of one queue. The first run's keys route the request. */
export interface GiveBackBatch extends Pick<GiveBackRequest, 'group' | 'topic' | 'handle'> {
  readonly runs: readonly GiveBackRequest[];
}

/** Returns the result of `giveBackLeases` for each run, or undefined for a run that the gateway must send on its own. */
export const giveBackBatch: Operation<GiveBackBatch, readonly (readonly number[] | undefined)[]> = {
  name: 'giveBackBatch',
  code: 240,
  since: dataFormats.retryTable,
  route: ofHandle,
  changes: true,
  request: {
    write(writer, { runs }) {
      writer.varint(runs.length);
      for (const run of runs) {
        const inner = new Writer();
        giveBackLeases.request.write(inner, run, dataFormats.retryTable);
        writer.bytes(inner.finish());
      }
    },
    read(reader, brokerGroup) {
      const runs = Array.from({ length: reader.count(1) }, () =>
        giveBackLeases.request.read(new Reader(reader.bytes()), brokerGroup),
      );
      const [first] = runs;
      if (first === undefined || runs.reduce((sum, { count }) => sum + count, 0) > leaseLimits.giveBackBatch)
        throw new DecodeError(`a batch must give back 1 to ${leaseLimits.giveBackBatch} messages`);
      return { group: first.group, topic: first.topic, handle: first.handle, runs };
    },
  },
  result: listOf(optional(numbers)),
  run: ({ giveBacks }, { runs }, reply) => giveBacks.giveBackBatch(runs, reply),
};

/** Ends the leases of a client that has lost its rights. */
export const releaseLeases: Operation<Pick<ReceiveRequest, 'topic' | 'group' | 'clientId'>, null> = {
  name: 'releaseLeases',
  code: 188,
  since: dataFormats.revocation,
  route: { to: 'topic', topic: ({ topic }) => topic, multiGroup: { to: 'parts', join: () => null } },
  changes: true,
  request: struct({ group: text, topic: text, clientId: text }),
  result: nothing,
  run: ({ giveBacks }, request, reply) => giveBacks.releaseAll(request, reply),
};

/** Reports that an SDK consumer's stream broke, which usually means that its process has died. */
export const consumerDisconnected: Operation<Pick<ReceiveRequest, 'topic' | 'clientId'>, null> = {
  name: 'consumerDisconnected',
  code: 224,
  since: dataFormats.crashes,
  route: { to: 'topic', topic: ({ topic }) => topic, multiGroup: { to: 'parts', join: () => null } },
  changes: false,
  request: struct({ topic: text, clientId: text }),
  result: nothing,
  run: ({ receives }, { clientId }, reply) => receives.consumerDisconnected(clientId, reply),
};

export const deadLetter: Operation<DeadLetterRequest, null> = {
  name: 'deadLetter',
  code: 16,
  route: ofHandle,
  changes: true,
  request: {
    write(writer, { group, topic, handle, attempts, error = '' }, format = dataFormats.first) {
      writer.string(group).string(topic).string(handle).varint(whole(attempts));
      if (format >= dataFormats.releases && error !== '') writer.string(error);
    },
    read: (reader) => ({
      group: reader.string(),
      topic: reader.string(),
      handle: reader.string(),
      attempts: reader.varint(),
      ...(reader.remaining > 0 && { error: reader.string() }),
    }),
  },
  result: nothing,
  run: ({ deadLetters }, request, reply) => deadLetters.giveUp(request, reply),
};

/** Reports to all leaders that one of a client's connections broke `agoMs` ago, so the last responses before that may have been lost. */
export const clientCutOff: Operation<{ readonly clientId: string; readonly agoMs: number }, null> = {
  name: 'clientCutOff',
  code: 27,
  route: { to: 'every' },
  changes: true,
  request: {
    write(writer, { clientId, agoMs }, format = dataFormats.first) {
      writer.string(clientId);
      if (format >= dataFormats.cutOffAges) writer.varint(whole(agoMs));
    },
    read: (reader) => ({ clientId: reader.string(), agoMs: reader.remaining > 0 ? reader.varint() : 0 }),
  },
  result: nothing,
  run(leader, { clientId, agoMs }, reply) {
    leader.responsesLost([clientId], leaseLimits.lostResponsesAfterConnectionMs, agoMs);
    reply(done(null));
  },
};
