import { done } from '../../errors/outcome.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { bytes, flag, listOf, nothing, whole } from './codecs.ts';
import type { Operation, Placed } from './operation.ts';
import type {
  DeadLetterPage,
  DeadLetterPageRequest,
  DeadLetterQueue,
  RedriveOneRequest,
  RedriveRequest,
  RedriveResult,
} from '../../model/dead-letters.ts';

/** Lists the dead-letter queues of all broker groups. A dead letter is stored in the broker group that held the original message. */
export const listDeadLetters: Operation<null, readonly DeadLetterQueue[]> = {
  name: 'listDeadLetters',
  code: 24,
  route: { to: 'all', join: (lists) => done(lists.flat()) },
  changes: false,
  request: nothing,
  result: listOf(
    {
      write(writer, { group, topic, queueId, from, end, left }) {
        writer.string(group).string(topic).varint(queueId).varint(from).varint(end).varint(left);
      },
      read: (reader, brokerGroup) => ({
        brokerGroup,
        group: reader.string(),
        topic: reader.string(),
        queueId: reader.varint(),
        from: reader.varint(),
        end: reader.varint(),
        left: reader.varint(),
      }),
    },
    6,
  ),
  run: ({ redrives }, _nothing, reply) => redrives.list(reply),
};

export const redrive: Operation<Placed<RedriveRequest>, RedriveResult> = {
  name: 'redrive',
  code: 25,
  route: { to: 'broker group', brokerGroup: ({ brokerGroup }) => brokerGroup },
  changes: true,
  request: {
    write(writer, { topic, queueId, from, until, max, to, dryRun }) {
      writer.string(topic).varint(whole(queueId)).varint(whole(from)).varint(whole(until));
      writer.varint(whole(max)).string(to);
      writer.u8(dryRun ? 1 : 0);
    },
    read: (reader, brokerGroup) => ({
      brokerGroup,
      topic: reader.string(),
      queueId: reader.varint(),
      from: reader.varint(),
      until: reader.varint(),
      max: reader.varint(),
      to: reader.string(),
      dryRun: reader.u8() !== 0,
    }),
  },
  result: {
    write(writer, { moved, skipped, next, problem }) {
      writer.varint(moved).varint(skipped).varint(next).string(problem);
    },
    read: (reader) => ({
      moved: reader.varint(),
      skipped: reader.varint(),
      next: reader.varint(),
      problem: reader.string(),
    }),
  },
  run: ({ redrives }, request, reply) => redrives.redrive(request, reply),
};

/** Redrives one dead letter. It is not a flag of `redrive`, because an older leader would ignore the flag and redrive many. */
export const redriveOne: Operation<Placed<RedriveOneRequest>, null> = {
  name: 'redriveOne',
  code: 81,
  since: dataFormats.singleDeadLetters,
  route: { to: 'broker group', brokerGroup: ({ brokerGroup }) => brokerGroup },
  changes: true,
  request: {
    write(writer, { topic, queueId, offset, to, dryRun }) {
      flag.write(writer.string(topic).varint(queueId).varint(offset).string(to), dryRun);
    },
    read: (reader, brokerGroup) => ({
      brokerGroup,
      topic: reader.string(),
      queueId: reader.varint(),
      offset: reader.varint(),
      to: reader.string(),
      dryRun: flag.read(reader, brokerGroup),
    }),
  },
  result: nothing,
  run: ({ redrives }, request, reply) => redrives.redriveOne(request, reply),
};

const records = listOf(bytes, 1);

export const readDeadLetters: Operation<Placed<DeadLetterPageRequest>, DeadLetterPage> = {
  name: 'readDeadLetters',
  code: 80,
  since: dataFormats.singleDeadLetters,
  route: { to: 'broker group', brokerGroup: ({ brokerGroup }) => brokerGroup },
  changes: false,
  request: {
    write(writer, { topic, queueId, from, until, max, isNewestFirst }) {
      flag.write(writer.string(topic).varint(queueId).varint(from).varint(until).varint(max), isNewestFirst);
    },
    read: (reader, brokerGroup) => ({
      brokerGroup,
      topic: reader.string(),
      queueId: reader.varint(),
      from: reader.varint(),
      until: reader.varint(),
      max: reader.varint(),
      isNewestFirst: flag.read(reader, brokerGroup),
    }),
  },
  result: {
    write(writer, page) {
      records.write(writer, page.records);
      flag.write(writer, page.hasMore);
    },
    read: (reader, brokerGroup) => ({
      records: records.read(reader, brokerGroup),
      hasMore: flag.read(reader, brokerGroup),
    }),
  },
  run: ({ pendingDeadLetters }, request, reply) => pendingDeadLetters.read(request, reply),
};
