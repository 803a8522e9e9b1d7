import { dataFormats } from '../../model/data-formats.ts';
import type { AckEntry, AckRequest, CommitRequest, SendRequest } from '../../store/api.ts';
import { commitBytes, firstTopicOf } from '../../store/leader/commits/commits.ts';
import { idHash, listOf, nothing } from './codecs.ts';
import type { Operation } from './operation.ts';
import { checkRecords, unassigned } from './records.ts';

const sends = listOf<SendRequest>(
  {
    write: (writer, { topic, count, records }) => void writer.string(topic).varint(count).bytes(records),
    read(reader) {
      const send = { topic: reader.string(), count: reader.varint(), records: reader.bytes() };
      checkRecords(send.records, send.count);
      return send;
    },
  },
  3,
);

const runs = listOf<AckEntry>(
  {
    write: (writer, { handle, count = 1 }) => void writer.string(handle).varint(count),
    read: (reader) => ({ handle: reader.string(), count: reader.varint(), messageId: '' }),
  },
  2,
);

const acks = listOf<AckRequest>(
  {
    write: (writer, { group, topic, entries }) => runs.write(writer.string(group).string(topic), entries),
    read: (reader, brokerGroup) => ({
      group: reader.string(),
      topic: reader.string(),
      entries: runs.read(reader, brokerGroup),
    }),
  },
  3,
);

/** Stores messages and acknowledgements atomically. */
export const commit: Operation<CommitRequest, null> = {
  name: 'commit',
  code: 119,
  since: dataFormats.sessions,
  route: {
    to: 'handle',
    topic: firstTopicOf,
    handles: (request) => request.acks[0]?.entries.map(({ handle }) => handle) ?? [],
  },
  changes: true,
  request: {
    write(writer, request) {
      idHash.write(writer, request.key);
      sends.write(writer, request.sends);
      acks.write(writer, request.acks);
    },
    read: (reader, brokerGroup) => ({
      key: idHash.read(reader, brokerGroup),
      sends: sends.read(reader, brokerGroup),
      acks: acks.read(reader, brokerGroup),
    }),
  },
  result: nothing,
  extraBytes: commitBytes,
  // A local leader writes into the records, so every attempt gets a copy.
  run({ sessions }, request, reply) {
    const copies = request.sends.map(({ topic, count, records }) => ({
      topic,
      count,
      records: unassigned(records),
    }));
    sessions.commits.commit({ ...request, sends: copies }, reply);
  },
};
