import { exceedsParts, partOfQueue, positionsOfPart } from '../../model/placement.ts';
import { dataFormats } from '../../model/data-formats.ts';
import type { Gap } from '../../model/discards.ts';
import type { ReadMessagesRequest, ReadMessagesResult } from '../../store/api.ts';
import {
  filterCodec,
  formatOfFilter,
  listOf,
  numbers,
  optionalTail,
  queuePositions,
  struct,
  text,
  varint,
  whole,
  wholeNumber,
  withUser,
} from './codecs.ts';
import type { Operation } from './operation.ts';
import { readRecords } from './records.ts';
import type { ByUser } from '../../model/quotas.ts';

/** Reads messages without a consumer group. */
export const readMessages: Operation<ByUser<ReadMessagesRequest>, ReadMessagesResult> = {
  name: 'readMessages',
  records: readRecords,
  code: 30,
  since: dataFormats.packs,
  formatOf: (request) =>
    request.unacknowledgedBy === undefined ? formatOfFilter(request) : dataFormats.selectors,
  route: {
    to: 'topic',
    topic: ({ topic }) => topic,
    multiGroup: {
      to: 'parts',
      part: partOfRead,
      join: joinedReads,
      isReady: hasMoved,
      mayExceed: exceedsParts,
    },
  },
  changes: false,
  waits: true,
  request: withUser(
    struct<ReadMessagesRequest>({
      topic: text,
      filter: filterCodec,
      maxMessages: wholeNumber,
      maxBytes: wholeNumber,
      pollMs: wholeNumber,
      positions: queuePositions,
      unacknowledgedBy: optionalTail(text, undefined),
    }),
    dataFormats.waitQuotas,
  ),
  result: struct({
    records: listOf<Buffer>({
      write: (writer, record) => void writer.sharedBytes(record),
      read: (reader) => reader.sharedBytes(),
    }),
    positions: queuePositions,
    queues: varint,
    histories: optionalTail(numbers, []),
    gaps: optionalTail(listOf(struct<Gap>({ queueId: varint, from: varint, to: varint })), undefined),
  }),
  extraBytes: ({ filter, positions }) => filter.expression.length + positions.length * 64,
  forRetry: (request, elapsedMs) => ({ ...request, pollMs: whole(request.pollMs - elapsedMs) }),
  withoutWait: (request) => ({ ...request, pollMs: 0 }),
  run: ({ messageReads }, request, reply) => messageReads.read(request, reply),
};

function partOfRead(
  request: ReadMessagesRequest,
  part: number,
  parts: number,
): ReadMessagesRequest | undefined {
  const { positions, maxMessages, maxBytes } = request;
  const own = positionsOfPart(positions, part, parts);
  if (own === undefined) return undefined;
  const asked = new Set(positions.map(({ queueId }) => partOfQueue(queueId))).size;
  const share = (most: number): number => Math.max(1, Math.floor(most / asked));
  return { ...request, positions: own, maxMessages: share(maxMessages), maxBytes: share(maxBytes) };
}

function joinedReads(
  results: readonly ReadMessagesResult[],
  { positions }: ReadMessagesRequest,
): ReadMessagesResult {
  const moved = new Map(results.flatMap((result) => result.positions).map((at) => [at.queueId, at]));
  const histories = new Map(
    results.flatMap((result) =>
      result.positions.map(({ queueId }, at) => [queueId, result.histories[at]] as const),
    ),
  );
  const gaps = results.flatMap((result) => result.gaps ?? []);
  return {
    gaps: gaps.length > 0 ? gaps : undefined,
    histories: positions.map(({ queueId }) => histories.get(queueId) ?? 0),
    records: results.flatMap((result) => result.records),
    positions: positions.map((position) => moved.get(position.queueId) ?? position),
    queues: Math.max(0, ...results.map(({ queues }) => queues)),
  };
}

/**
 * Whether a read advanced its offset in at least one queue. A read can advance without returning messages, because it skips
 * messages that the filter excludes.
 */
function hasMoved({ positions }: ReadMessagesResult, request: ReadMessagesRequest): boolean {
  return positions.some(({ queueOffset }, at) => queueOffset !== request.positions[at]?.queueOffset);
}
