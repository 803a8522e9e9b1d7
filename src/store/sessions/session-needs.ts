import { parseShared } from '../../model/mqtt/names.ts';
import { decodeOutgoing } from '../../model/mqtt/outgoing.ts';
import { decodeSubscriptions, type StoredSubscription } from '../../model/mqtt/subscriptions.ts';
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
  const needs = decoded.get(row) ?? decode(row);
  if (needs !== undefined) decoded.set(row, needs);
  return needs;
}

function decode({ fields: [subscriptions, outgoing] }: SessionRow): SessionNeeds | undefined {
  if (subscriptions === undefined || subscriptions.length === 0) return undefined;
  try {
    const { next, deliveries } = decodeOutgoing(outgoing);
    return {
      subscriptions: decodeSubscriptions(subscriptions).filter(
        ({ filter }) => parseShared(filter) === undefined,
      ),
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
  if (row.fields[0] === old.fields[0]) return Infinity;
  const known = new Map(needsOf(old)?.subscriptions.map(({ filter, from }) => [filter, from]));
  const added = needsOf(row)?.subscriptions.filter(({ filter, from }) => known.get(filter) !== from);
  return added === undefined ? position : Math.min(...added.map(({ from }) => from));
}
