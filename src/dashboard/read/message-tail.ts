import { asFlotillaError, FlotillaError } from '../../errors/flotilla-error.ts';
import type { ClusterLink } from './cluster-link.ts';
import { messagesMax, searchMessages, type MessageList, type MessageQuery } from './messages.ts';

/** The state of a live tail. */
export interface Tail {
  /** The newest matches so far, or undefined if no search has succeeded yet. */
  readonly found?: MessageList | undefined;
  /** The error of the latest refresh. */
  readonly problem?: FlotillaError | undefined;
  /** Whether messages arrived faster than the tail could scan them, so that matches may be missing between the rows. */
  readonly hasGap?: boolean | undefined;
}

const tails = new WeakMap<object, Tail>();

/**
 * Refreshes a live tail. The first refresh searches back from the newest message, and each later one scans only the messages that
 * have arrived since.
 * @param stream an object that is the same for all refreshes of one open page, and is garbage collected when the page closes
 */
export async function tailMessages(link: ClusterLink, query: MessageQuery, stream: object): Promise<Tail> {
  const before = tails.get(stream) ?? {};
  const found = await searchMessages(link, query, before.found?.progress?.latest).catch(asFlotillaError);
  if (found instanceof FlotillaError) return { ...before, problem: found };
  const tail = extended(before, found);
  tails.set(stream, tail);
  return tail;
}

function extended({ found: older, hasGap }: Tail, newer: MessageList): Tail {
  if (older?.progress === undefined || newer.progress === undefined) return { found: newer };
  const all = [...newer.rows, ...older.rows].toSorted((a, b) => b.storedAt.getTime() - a.storedAt.getTime());
  const rows = all.slice(0, messagesMax);
  const progress = { ...older.progress, latest: newer.progress.latest };
  const isBehind = hasGap === true || newer.next !== undefined;
  return {
    found: { ...older, rows, progress, missing: newer.missing },
    hasGap: isBehind && newer.rows.length < messagesMax,
  };
}
