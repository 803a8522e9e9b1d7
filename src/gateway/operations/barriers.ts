import { pick } from '../../bytes/bytes.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { readQueueEnds, writeQueueEnds, type QueueEnd } from '../../store/topics/ordering-barriers.ts';
import type { BarrierResponse, BarrierQuery } from '../../store/leader/waiting-receives/passed-barriers.ts';
import type { MovedQueues } from '../../store/leader/placements/barriers.ts';
import { listOf } from './codecs.ts';
import type { Codec, Operation } from './operation.ts';

const ends: Codec<readonly QueueEnd[]> = { write: writeQueueEnds, read: readQueueEnds };
const queueIds = listOf<number>(
  { write: (writer, queueId) => void writer.varint(queueId), read: (reader) => reader.varint() },
  1,
);
const responses: readonly BarrierResponse[] = ['waits', 'passed', 'gone'];

/**
 * Returns the end offsets that a FIFO topic's queues had when they moved to another broker group. The queues' former owner serves
 * this request.
 */
export const queueEnds: Operation<MovedQueues, readonly (readonly QueueEnd[])[]> = {
  name: 'queueEnds',
  code: 43,
  since: dataFormats.moves,
  route: { to: 'broker group', brokerGroup: ({ brokerGroup }) => brokerGroup },
  changes: false,
  request: {
    write(writer, query) {
      queueIds.write(writer.string(query.topic).varint(query.version), query.queueIds);
    },
    read: (reader, brokerGroup) => ({
      brokerGroup,
      topic: reader.string(),
      version: reader.varint(),
      queueIds: queueIds.read(reader, brokerGroup),
    }),
  },
  result: listOf(ends, 1),
  run: ({ barriers }, query, reply) => barriers.ends(query, reply),
};

/**
 * Asks the former owner of moved FIFO queues whether a consumer group has acknowledged all messages that were stored before the
 * move.
 */
export const passedBarriers: Operation<BarrierQuery, readonly BarrierResponse[]> = {
  name: 'passedBarriers',
  code: 44,
  since: dataFormats.moves,
  route: { to: 'broker group', brokerGroup: ({ brokerGroup }) => brokerGroup },
  changes: false,
  request: {
    write: (writer, query) => ends.write(writer.string(query.topic).string(query.group), query.ends),
    read: (reader, brokerGroup) => ({
      brokerGroup,
      topic: reader.string(),
      group: reader.string(),
      ends: ends.read(reader, brokerGroup),
    }),
  },
  result: listOf(
    {
      write: (writer, response) => void writer.u8(responses.indexOf(response)),
      read: (reader) => pick(responses, reader.u8()),
    },
    1,
  ),
  run: ({ barriers }, query, reply) => barriers.passed(query, reply),
};
