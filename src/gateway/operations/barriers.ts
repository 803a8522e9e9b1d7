import { dataFormats } from '../../model/data-formats.ts';
import {
  readAliases,
  readQueueEnds,
  writeAliases,
  writeQueueEnds,
  type QueueEnd,
} from '../../store/codecs/queue-ends.ts';
import type {
  BarrierResponse,
  BarrierQuery,
  UnfinishedGroups,
} from '../../store/leader/receive/passed-barriers.ts';
import type { BarrierRedirect, MovedQueues } from '../../store/leader/placements/barriers.ts';
import { enumOf, leaderGroup, listOf, nothing, numbers, optional, struct, text, varint } from './codecs.ts';
import type { Codec, Operation, Placed } from './operation.ts';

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

/** Asks the former owner of moved FIFO queues which message groups still have an unfinished message from before the move. */
export const unfinishedGroups: Operation<BarrierQuery, UnfinishedGroups> = {
  name: 'unfinishedGroups',
  code: 64,
  since: dataFormats.groupBarriers,
  route: { to: 'broker group', brokerGroup: ({ brokerGroup }) => brokerGroup },
  changes: false,
  request: passedBarriers.request,
  result: listOf(optional(numbers)),
  run: ({ barriers }, query, reply) => barriers.unfinished(query, reply),
};

/** Makes a broker group's ordering barriers wait for the queues that have inherited their messages. */
export const redirectBarriers: Operation<Placed<BarrierRedirect>, null> = {
  name: 'redirectBarriers',
  code: 234,
  since: dataFormats.inheritedQueues,
  route: { to: 'broker group', brokerGroup: ({ brokerGroup }) => brokerGroup },
  changes: true,
  request: struct({
    brokerGroup: leaderGroup,
    topic: text,
    aliases: { write: writeAliases, read: readAliases },
  }),
  result: nothing,
  run: ({ barriers }, redirect, reply) => barriers.redirect(redirect, reply),
};
