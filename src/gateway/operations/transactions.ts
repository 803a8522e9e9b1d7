import type {
  CheckedEntry,
  EndTransactionRequest,
  PollChecksRequest,
  TransactionCheck,
} from '../../store/api.ts';
import { sliceOf } from '../../model/placement.ts';
import { pick } from '../../bytes/bytes.ts';
import { idHash, listOf, nothing, text, whole } from './codecs.ts';
import type { Operation, Placed } from './operation.ts';

const resolutions = ['commit', 'rollback'] as const;

export const endTransaction: Operation<EndTransactionRequest, null> = {
  name: 'endTransaction',
  code: 18,
  route: {
    to: 'topic',
    topic: ({ topic }) => topic,
    shared: { to: 'holder', slice: (request) => sliceOf(request.idHash, 0), denial: 'TRANSACTION_INVALID' },
  },
  changes: true,
  request: {
    write(writer, { topic, idHash: id, resolution }) {
      writer.string(topic).bytes(id).u8(resolutions.indexOf(resolution));
    },
    read: (reader, brokerGroup) => ({
      topic: reader.string(),
      idHash: idHash.read(reader, brokerGroup),
      resolution: pick(resolutions, reader.u8()),
    }),
  },
  result: nothing,
  run: ({ transactions }, request, reply) => transactions.end(request, reply),
};

const topics = listOf(text, 1);

/**
 * Long-polls one broker group's leader for transaction checks, which ask a producer for the outcome of an open transaction. The
 * leader reissues any check that reaches no producer.
 */
export const pollChecks: Operation<Placed<PollChecksRequest>, readonly TransactionCheck[]> = {
  name: 'pollChecks',
  code: 19,
  route: { to: 'broker group', brokerGroup: ({ brokerGroup }) => brokerGroup },
  changes: false,
  parks: true,
  request: {
    write: (writer, request) => topics.write(writer.varint(whole(request.pollMs)), request.topics),
    read: (reader, brokerGroup) => ({
      brokerGroup,
      pollMs: reader.varint(),
      topics: topics.read(reader, brokerGroup),
    }),
  },
  result: listOf(
    {
      write: (writer, { record, checks }) => void writer.bytes(record).varint(checks),
      read: (reader) => ({ record: reader.bytes(), checks: reader.varint() }),
    },
    2,
  ),
  extraBytes: (request) => request.topics.reduce((sum, topic) => sum + topic.length, 0),
  again: (request, elapsedMs) => ({ ...request, pollMs: whole(request.pollMs - elapsedMs) }),
  run: ({ checks }, request, reply) => checks.poll(request, reply),
};

const checkedEntries = listOf<CheckedEntry>(
  {
    write: (writer, entry) => void writer.bytes(entry.idHash).varint(entry.checks),
    read: (reader, brokerGroup) => ({ idHash: idHash.read(reader, brokerGroup), checks: reader.varint() }),
  },
  18,
);

export const noteChecks: Operation<Placed<{ readonly entries: readonly CheckedEntry[] }>, null> = {
  name: 'noteChecks',
  code: 20,
  route: { to: 'broker group', brokerGroup: ({ brokerGroup }) => brokerGroup },
  changes: true,
  request: {
    write: (writer, { entries }) => checkedEntries.write(writer, entries),
    read: (reader, brokerGroup) => ({ brokerGroup, entries: checkedEntries.read(reader, brokerGroup) }),
  },
  result: nothing,
  extraBytes: ({ entries }) => entries.length * 32,
  run: ({ checks }, { entries }, reply) => checks.note(entries, reply),
};
