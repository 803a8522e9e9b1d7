import { DecodeError, pick } from '../../bytes/bytes.ts';
import { isErrorCode } from '../../errors/codes.ts';
import { refused } from '../../errors/outcome.ts';
import { dataFormats } from '../../model/data-formats.ts';
import type {
  OpenSessionsRequest,
  OpenSessionsResult,
  SessionChange,
  SessionMessages,
  SessionOpen,
  SessionRef,
  StepRequest,
  StepResult,
  StepSend,
  WatchSessionsRequest,
  WatchSessionsResult,
} from '../../model/sessions/requests.ts';
import type { SessionReadRequest } from '../../store/leader/sessions/sessions.ts';
import { bytesOf } from '../../store/leader/sessions/steps.ts';
import { readSessionUpdate, writeSessionUpdate } from '../../store/commands/sessions.ts';
import {
  readRetention,
  readWill,
  willBytes,
  writeRetention,
  writeWill,
} from '../../store/codecs/session-rows.ts';
import { bytes, filterCodec, flag, idHash, listOf, maybeNumber, numbers, whole } from './codecs.ts';
import type { Codec, Operation } from './operation.ts';
import { checkRecords, unassigned } from './records.ts';

const route = { to: 'topic', topic: ({ topic }: { readonly topic: string }): string => topic } as const;
const closes = [null, 'publishWill', 'discardWill'] as const;
const causes = ['takeover', 'deleted'] as const;
const buffers = listOf(bytes, 1);

const ref: Codec<SessionRef> = {
  write: (writer, { name, epoch }) => void writer.string(name).varint(epoch),
  read: (reader) => ({ name: reader.string(), epoch: reader.varint() }),
};
const refs = listOf(ref, 2);

const opens = listOf<SessionOpen>(
  {
    write(writer, open) {
      writer.string(open.name).string(open.user).varint(open.connection).varint(open.expiryMs);
      flag.write(writer, open.isClean);
      writeWill(writer, open.will);
    },
    read: (reader, brokerGroup) => ({
      name: reader.string(),
      user: reader.string(),
      connection: reader.varint(),
      expiryMs: reader.varint(),
      isClean: flag.read(reader, brokerGroup),
      will: readWill(reader),
    }),
  },
  6,
);

/** Each element starts with an error code, which is empty if the session was opened. */
const opened = listOf<OpenSessionsResult[number]>(
  {
    write(writer, result) {
      if (result.kind === 'refused') return void writer.string(result.code).string(result.message);
      const { session } = result;
      ref.write(writer.string(''), session);
      writer.string(session.user).string(session.holder).varint(session.expiryMs);
      maybeNumber.write(writer, session.position);
      buffers.write(writer, session.fields);
      return flag.write(writer, result.isResumed);
    },
    read(reader, brokerGroup) {
      const code = reader.string();
      if (isErrorCode(code)) return refused(code, reader.string());
      if (code !== '') throw new DecodeError(`unknown error code ${code}`);
      const session = {
        ...ref.read(reader, brokerGroup),
        user: reader.string(),
        holder: reader.string(),
        expiryMs: reader.varint(),
        position: maybeNumber.read(reader, brokerGroup),
        fields: buffers.read(reader, brokerGroup),
      };
      return { kind: 'opened', session, isResumed: flag.read(reader, brokerGroup) };
    },
  },
  2,
);

const retentions = listOf<StepSend['retain'][number]>(
  {
    write: (writer, retention) => writeRetention(writer.varint(retention.index), retention),
    read: (reader) => ({ index: reader.varint(), ...readRetention(reader) }),
  },
  4,
);

const sends = listOf<StepSend>(
  {
    write: (writer, { topic, count, records, retain }) =>
      retentions.write(writer.string(topic).varint(count).bytes(records), retain),
    read(reader, brokerGroup) {
      const send = { topic: reader.string(), count: reader.varint(), records: reader.bytes() };
      checkRecords(send.records, send.count);
      return { ...send, retain: retentions.read(reader, brokerGroup) };
    },
  },
  4,
);

const changes = listOf<SessionChange>(
  {
    write(writer, change) {
      ref.write(writer, change);
      writeSessionUpdate(writer, change);
      writer.u8(closes.indexOf(change.close ?? null));
    },
    read(reader, brokerGroup) {
      const change = { ...ref.read(reader, brokerGroup), ...readSessionUpdate(reader) };
      const close = pick(closes, reader.u8());
      return close === null ? change : { ...change, close };
    },
  },
  7,
);

const oversizedRetained = listOf<StepResult['oversizedRetained'][number]>(
  {
    write: (writer, { send, index }) => void writer.varint(send).varint(index),
    read: (reader) => ({ send: reader.varint(), index: reader.varint() }),
  },
  2,
);

const revocations = listOf<WatchSessionsResult['revoked'][number]>(
  {
    write: (writer, revoked) => ref.write(writer.u8(causes.indexOf(revoked.cause)), revoked),
    read: (reader, brokerGroup) => ({ cause: pick(causes, reader.u8()), ...ref.read(reader, brokerGroup) }),
  },
  3,
);

/** Opens sessions. A retry gets the sessions that the first attempt opened. */
export const openSessions: Operation<OpenSessionsRequest, OpenSessionsResult> = {
  name: 'openSessions',
  code: 110,
  since: dataFormats.sessions,
  route,
  changes: true,
  request: {
    write: (writer, request) =>
      opens.write(writer.string(request.topic).string(request.holder), request.opens),
    read: (reader, brokerGroup) => ({
      topic: reader.string(),
      holder: reader.string(),
      opens: opens.read(reader, brokerGroup),
    }),
  },
  result: opened,
  extraBytes: (request) =>
    request.opens.reduce((sum, { name, will }) => sum + 128 + name.length + willBytes(will), 0),
  run: ({ sessions }, request, reply) => sessions.open(request, reply),
};

/** Stores messages and changes sessions atomically. */
export const step: Operation<StepRequest, StepResult> = {
  name: 'step',
  code: 111,
  since: dataFormats.sessions,
  route,
  changes: true,
  request: {
    write(writer, request) {
      idHash.write(writer.string(request.topic).string(request.holder), request.key);
      refs.write(writer, request.conditions);
      sends.write(writer, request.sends);
      changes.write(writer, request.changes);
      maybeNumber.write(writer, request.mark);
    },
    read: (reader, brokerGroup) => ({
      topic: reader.string(),
      holder: reader.string(),
      key: idHash.read(reader, brokerGroup),
      conditions: refs.read(reader, brokerGroup),
      sends: sends.read(reader, brokerGroup),
      changes: changes.read(reader, brokerGroup),
      mark: maybeNumber.read(reader, brokerGroup),
    }),
  },
  result: {
    write(writer, result) {
      refs.write(writer, result.stale);
      numbers.write(writer, result.oversizedChanges);
      oversizedRetained.write(writer, result.oversizedRetained);
    },
    read: (reader, brokerGroup) => ({
      stale: refs.read(reader, brokerGroup),
      oversizedChanges: numbers.read(reader, brokerGroup),
      oversizedRetained: oversizedRetained.read(reader, brokerGroup),
    }),
  },
  extraBytes: bytesOf,
  // A local leader writes into the records and keeps them in its log, so every attempt gets a copy. The front can then send the
  // same records again.
  run({ sessions }, request, reply) {
    const copies = request.sends.map((send) => ({ ...send, records: unassigned(send.records) }));
    sessions.step({ ...request, sends: copies }, reply);
  },
};

/** Keeps a holder alive, and waits for revocations of its connections. */
export const watchSessions: Operation<WatchSessionsRequest, WatchSessionsResult> = {
  name: 'watchSessions',
  code: 112,
  since: dataFormats.sessions,
  route,
  changes: false,
  parks: true,
  request: {
    write: (writer, { topic, holder, cursor, pollMs }) =>
      void writer.string(topic).string(holder).string(cursor).varint(whole(pollMs)),
    read: (reader) => ({
      topic: reader.string(),
      holder: reader.string(),
      cursor: reader.string(),
      pollMs: reader.varint(),
    }),
  },
  result: {
    write(writer, { cursor, revoked, held }) {
      revocations.write(writer.string(cursor), revoked);
      maybeNumber.write(writer, held?.newest);
      if (held !== undefined) numbers.write(writer, held.epochs);
    },
    read(reader, brokerGroup) {
      const head = { cursor: reader.string(), revoked: revocations.read(reader, brokerGroup) };
      const newest = maybeNumber.read(reader, brokerGroup);
      return {
        ...head,
        held: newest === undefined ? undefined : { newest, epochs: numbers.read(reader, brokerGroup) },
      };
    },
  },
  again: (request, elapsedMs) => ({ ...request, pollMs: whole(request.pollMs - elapsedMs) }),
  run: ({ sessions }, request, reply) => sessions.holders.watch(request, reply),
};

/** Reads the messages of a topic that holds sessions. */
export const readSessionMessages: Operation<SessionReadRequest, SessionMessages> = {
  name: 'readSessionMessages',
  code: 113,
  since: dataFormats.sessions,
  route,
  changes: false,
  parks: true,
  request: {
    write(writer, { topic, filter, from, maxBytes, pollMs }) {
      filterCodec.write(writer.string(topic), filter);
      writer.varint(from).varint(whole(maxBytes)).varint(whole(pollMs));
    },
    read: (reader, brokerGroup) => ({
      topic: reader.string(),
      filter: filterCodec.read(reader, brokerGroup),
      from: reader.varint(),
      maxBytes: reader.varint(),
      pollMs: reader.varint(),
    }),
  },
  result: {
    write: (writer, { records, next, first }) => buffers.write(writer.varint(next).varint(first), records),
    read: (reader, brokerGroup) => ({
      next: reader.varint(),
      first: reader.varint(),
      records: buffers.read(reader, brokerGroup),
    }),
  },
  extraBytes: ({ filter }) => filter.expression.length,
  again: (request, elapsedMs) => ({ ...request, pollMs: whole(request.pollMs - elapsedMs) }),
  run: ({ sessions, messageReads }, request, reply) => sessions.read(messageReads, request, reply),
};
