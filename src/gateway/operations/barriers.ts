import { dataFormats } from '../../model/data-formats.ts';
import { readQueueEnds, writeQueueEnds, type QueueEnd } from '../../store/codecs/queue-ends.ts';
import type { BarrierResponse, BarrierQuery } from '../../store/leader/waiting-receives/passed-barriers.ts';
import type { MovedQueues } from '../../store/leader/placements/barriers.ts';
import { enumOf, leaderGroup, listOf, numbers, struct, text, varint } from './codecs.ts';
import type { Codec, Operation } from './operation.ts';

const ends: Codec<readonly QueueEnd[]> = { write: writeQueueEnds, read: readQueueEnds };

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
  request: struct({ brokerGroup: leaderGroup, topic: text, version: varint, queueIds: numbers }),
  result: listOf(ends),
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
  request: struct({ brokerGroup: leaderGroup, topic: text, group: text, ends }),
  result: listOf(enumOf(['waits', 'passed', 'gone'])),
  run: ({ barriers }, query, reply) => barriers.passed(query, reply),
};
