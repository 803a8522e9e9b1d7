import { FlotillaError } from '../../errors/flotilla-error.ts';
import { mapDone, type Outcome } from '../../errors/outcome.ts';
import type { DuePlace } from '../../model/delayed-messages.ts';
import type { ClusterBackend } from '../backend.ts';
import type { CallLimits } from '../call-limits.ts';
import { listDelayedMessages } from '../operations/messages.ts';
import { callGroups, withoutMissing, type SearchPage } from './search.ts';

export interface DelayedRequest {
  readonly topic: string;
  readonly max: number;
  /** The cursor from the previous page, or '' for the first page. */
  readonly after: string;
}

export interface DelayedPage extends SearchPage {
  /** The number of the topic's pending delayed messages in the broker groups that responded. */
  readonly total: number;
}

/** A place in the listing, which is ordered by delivery time, then by broker group, and then by send order. */
interface Cursor extends DuePlace {
  readonly brokerGroup: string;
}

const cursorPattern = /^(\d{1,15}):((?:[^:%]|%[0-7][0-9A-F])+):(\d{1,15})$/;

function parseCursor(text: string): Cursor {
  if (text === '') return { dueMs: 0, brokerGroup: '', number: 0 };
  const [, dueMs, group, number] = cursorPattern.exec(text) ?? [];
  if (group === undefined)
    throw new FlotillaError('INVALID_ARGUMENT', `"${text}" is not a valid cursor for delayed messages`);
  return { dueMs: Number(dueMs), brokerGroup: decodeURIComponent(group), number: Number(number) };
}

function formatCursor({ dueMs, brokerGroup, number }: Cursor): string {
  return `${dueMs}:${encodeURIComponent(brokerGroup)}:${number}`;
}

function compare(a: Cursor, b: Cursor): number {
  if (a.dueMs !== b.dueMs) return a.dueMs - b.dueMs;
  if (a.brokerGroup !== b.brokerGroup) return a.brokerGroup < b.brokerGroup ? -1 : 1;
  return a.number - b.number;
}

/** Returns the place in one broker group that corresponds to the cursor. */
function placeIn(name: string, { dueMs, brokerGroup, number }: Cursor): DuePlace {
  if (name === brokerGroup) return { dueMs, number };
  return { dueMs: name < brokerGroup ? dueMs + 1 : dueMs, number: 0 };
}

/**
 * Lists a topic's pending delayed messages in the given broker groups, in delivery order.
 * @throws FlotillaError INVALID_ARGUMENT if the cursor is malformed
 */
export async function listDelayedInGroups(
  backend: ClusterBackend,
  { topic, max, after }: DelayedRequest,
  brokerGroups: Iterable<string>,
  limits: CallLimits,
): Promise<Outcome<DelayedPage>> {
  const cursor = parseCursor(after);
  const responses = await callGroups(brokerGroups, (brokerGroup) =>
    backend.call(
      listDelayedMessages,
      { brokerGroup, topic, max, after: placeIn(brokerGroup, cursor) },
      withoutMissing(limits),
    ),
  );
  return mapDone(responses, ({ results, missing }) => {
    const all = results
      .flatMap(({ brokerGroup, found }) => found.map((message) => ({ ...message, brokerGroup })))
      .toSorted(compare);
    // The page ends at the earliest place after which a broker group has messages that it did not return.
    const ends: Cursor[] = results.flatMap(({ brokerGroup, next }) =>
      next === undefined ? [] : [{ ...next, brokerGroup }],
    );
    const [end] = [...ends, ...(all.length > max ? all.slice(max - 1, max) : [])].toSorted(compare);
    const page = all.filter((message) => end === undefined || compare(message, end) <= 0);
    return {
      messages: page.map(({ brokerGroup, record }) => ({ brokerGroup, record })),
      next: end === undefined ? '' : formatCursor(end),
      missing,
      total: results.reduce((sum, { total }) => sum + total, 0),
    };
  });
}
