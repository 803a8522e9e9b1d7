import { dataFormats } from '../../model/data-formats.ts';
import type { AckEntry, AckRequest, CommitRequest, SendRequest } from '../../store/api.ts';
import { commitBytes, firstTopicOf } from '../../store/leader/commits/commits.ts';
import {
  bytes,
  constant,
  idHash,
  listOf,
  nothing,
  struct,
  text,
  validated,
  varint,
  withDefault,
} from './codecs.ts';
import type { Operation } from './operation.ts';
import { checkRecords, unassigned } from './records.ts';

const sends = listOf<Pick<SendRequest, 'topic' | 'count' | 'records'>>(
  validated(struct({ topic: text, count: varint, records: bytes }), ({ records, count }) =>
    checkRecords(records, count),
  ),
);

const runs = listOf<AckEntry>(
  struct({ handle: text, count: withDefault(varint, 1), messageId: constant('') }),
);

const acks = listOf<AckRequest>(struct({ group: text, topic: text, entries: runs }));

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
  request: struct({ key: idHash, sends, acks }),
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
