import { parseShared } from '../../model/mqtt/names.ts';
import { decodeOutgoing } from '../../model/mqtt/outgoing.ts';
import { sessionField } from '../../model/mqtt/session-fields.ts';
import {
  decodeSubscriptions,
  subscriptionPages,
  type StoredSubscription,
} from '../../model/mqtt/subscriptions.ts';
import type { SessionRow } from '../codecs/session-rows.ts';

/** What an MQTT session will read from its topic's queue. */
export interface SessionNeeds {
  /** The subscriptions that are not shared. */
  readonly subscriptions: readonly StoredSubscription[];
  /** The subscriptions have passed every message below this offset. */
  readonly next: number;
  /** The offsets of the deliveries that must be repeated, even if their subscription has ended or their message has expired. */
  readonly unacknowledged: readonly number[];
}

const decoded = new WeakMap<SessionRow, SessionNeeds>();

/** Returns undefined if the fields are not those of an MQTT session. Such a session needs every message from its position on. */
export function needsOf(row: SessionRow): SessionNeeds | undefined {
  const needs = decoded.get(row) ?? decode(subscriptionPages(row.fields), row.fields[sessionField.outgoing]);
  if (needs !== undefined) decoded.set(row, needs);
  return needs;
}

function decode(pages: readonly Buffer[], outgoing?: Buffer): SessionNeeds | undefined {
  if (pages.every(({ length }) => length === 0)) return undefined;
  try {
    const { next, deliveries } = decodeOutgoing(outgoing);
    return {
      subscriptions: pages
        .flatMap(decodeSubscriptions)
        .filter(({ filter }) => parseShared(filter) === undefined),
      next,
      unacknowledged: deliveries
        .filter((each) => !each.isReplayed && !each.isReceived)
        .map(({ offset }) => offset),
    };
  } catch {
    return undefined;
  }
}

/** Returns the lowest offset that a session may need after a change and did not need before it, or Infinity. */
export function newlyNeededFrom(old: SessionRow, row: SessionRow): number {
  const { position } = row;
  if (position === undefined) return Infinity;
  if (position < (old.position ?? Infinity)) return position;
  const [before, after] = [subscriptionPages(old.fields), subscriptionPages(row.fields)];
  const isChanged = (_: Buffer, page: number): boolean => before[page] !== after[page];
  if (!after.some(isChanged)) return Infinity;
  const known = new Map(
    decode(before.filter(isChanged))?.subscriptions.map(({ filter, from }) => [filter, from]),
  );
  const added = decode(after.filter(isChanged))?.subscriptions.filter(
    ({ filter, from }) => known.get(filter) !== from,
  );
  return added === undefined ? position : Math.min(...added.map(({ from }) => from));
}
