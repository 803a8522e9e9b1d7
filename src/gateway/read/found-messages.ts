import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { FoundRecord, FoundRecords, LogPlace } from '../../model/message-search.ts';
import { messageView } from '../../model/message/message-record.ts';

/** A search cursor. It maps each broker group that may have more results to the log position at which the search resumes. */
export type Places = ReadonlyMap<string, LogPlace>;

/**
 * Formats a search cursor as comma-separated `brokerGroup:position:passed` entries. `position` locates a record in the broker
 * group's log, and `passed` counts the messages of that record that were already searched.
 */
export function formatPlaces(places: Places): string {
  return [...places]
    .map(([group, { position, passed }]) => `${encodeURIComponent(group)}:${position}:${passed}`)
    .join(',');
}

const placePattern = /^((?:[^:%]|%[0-7][0-9A-F])+):(\d{1,15}):(\d{1,6})$/;

/**
 * Parses a search cursor that `formatPlaces` produced.
 * @throws FlotillaError INVALID_ARGUMENT if the text is malformed
 */
export function parsePlaces(text: string): Places {
  const places = new Map<string, LogPlace>();
  for (const part of text === '' ? [] : text.split(',')) {
    const [, group, position, passed] = placePattern.exec(part) ?? [];
    if (group === undefined)
      throw new FlotillaError('INVALID_ARGUMENT', `"${text}" is not a valid search cursor`);
    places.set(decodeURIComponent(group), { position: Number(position), passed: Number(passed) });
  }
  return places;
}

/** The records that a search found in one broker group's log, starting at the log position `from`. */
export interface GroupResult extends FoundRecords {
  readonly brokerGroup: string;
  readonly from: LogPlace;
}

interface Found extends FoundRecord {
  readonly result: GroupResult;
}

/**
 * Merges the search results of several broker groups. Returns the `max` messages that were stored earliest, and the cursor for
 * the next page.
 */
export function firstOf(
  results: readonly GroupResult[],
  max: number,
): { readonly messages: readonly { brokerGroup: string; record: Buffer }[]; readonly places: Places } {
  const all: Found[] = results.flatMap((result) => result.found.map((found) => ({ ...found, result })));
  const storedMs = ({ record }: Found): number => messageView.storeTimestampMs(record, 0);
  const first = all.toSorted((a, b) => storedMs(a) - storedMs(b)).slice(0, max);
  const places = new Map<string, LogPlace>();
  for (const result of results) {
    const taken = first.filter((found) => found.result === result);
    const rest = result.found.length > taken.length ? (taken.at(-1)?.next ?? result.from) : result.next;
    if (rest !== undefined) places.set(result.brokerGroup, rest);
  }
  return { messages: first.map(({ result: { brokerGroup }, record }) => ({ brokerGroup, record })), places };
}
