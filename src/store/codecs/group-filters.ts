import { pick, type Reader, type Writer } from '../../bytes/bytes.ts';
import type { FilterExpression } from '../../model/filter/message-filter.ts';
import { readNumbers, writeNumbers } from './numbers.ts';

const causes = ['joined', 'expired'] as const;

/** Messages that match a filter, but were skipped before it joined the consumer group or when it expired. */
export interface Missed {
  readonly cause: (typeof causes)[number];
  /** The filter in canonical form. */
  readonly filter: string;
  /** A lower bound. It is 0 if the leader could not check all skipped messages, and found no match among the others. */
  readonly count: number;
  readonly atMs: number;
}

/** The filters of a consumer group's current and recent members on one topic (data format 8). */
export interface GroupFilters {
  readonly filters: readonly FilterExpression[];
  /** For each queue of the topic, the offset from which the group has delivered only messages that match one of `filters`. */
  readonly from: readonly number[];
  /** Until this time on the leader's clock, a new filter gets the messages that were skipped since `from`. */
  readonly startupEndMs: number;
  readonly missed: Missed | undefined;
}

export function writeGroupFilters(
  writer: Writer,
  { filters, from, startupEndMs, missed }: GroupFilters,
): void {
  writer.varint(filters.length);
  for (const { kind, expression } of filters)
    writer.u8(kind === 'sql' ? 1 : 0).bytes(Buffer.from(expression));
  writeNumbers(writer, from);
  writer.varint(startupEndMs).u8(missed === undefined ? 0 : causes.indexOf(missed.cause) + 1);
  if (missed !== undefined) writer.string(missed.filter).varint(missed.count).varint(missed.atMs);
}

export function readGroupFilters(reader: Reader): GroupFilters {
  const filters = Array.from({ length: reader.count(2) }, () => ({
    kind: pick(['tag', 'sql'] as const, reader.u8()),
    expression: reader.bytes().toString(),
  }));
  const [from, startupEndMs, cause] = [readNumbers(reader), reader.varint(), reader.u8()];
  const missed =
    cause === 0
      ? undefined
      : {
          cause: pick(causes, cause - 1),
          filter: reader.string(),
          count: reader.varint(),
          atMs: reader.varint(),
        };
  return { filters, from, startupEndMs, missed };
}
