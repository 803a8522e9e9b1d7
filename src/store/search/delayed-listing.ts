import {
  compareDue,
  type DelayedListing,
  type DelayedRecord,
  type DelayedRecords,
  type DuePlace,
} from '../../model/delayed-messages.ts';
import { searchLimits } from '../../model/message-search.ts';
import type { SearchedStore } from './search.ts';

/** How many slots of the table of delayed messages a listing examines before it yields to the event loop. */
const stepSlots = 16_384;

interface Candidate extends DuePlace {
  readonly slot: number;
}

/** Lists one page of a topic's pending delayed messages, in delivery order. */
export async function listDelayed(
  store: SearchedStore,
  listing: DelayedListing,
  signal: AbortSignal,
): Promise<DelayedRecords> {
  const total = store.state.delays.countOf(listing.topic);
  // The extra candidate shows whether another page follows.
  const candidates = total === 0 ? [] : await earliest(store, { ...listing, max: listing.max + 1 }, signal);
  const found: DelayedRecord[] = [];
  let bytes = 0;
  let next = listing.after;
  for (const [at, candidate] of candidates.entries()) {
    signal.throwIfAborted();
    if (at === listing.max || bytes >= searchLimits.responseBytes) return { found, next, total };
    next = { dueMs: candidate.dueMs, number: candidate.number };
    const record = await recordOf(store, candidate);
    if (record === undefined) continue;
    found.push({ ...next, record: Buffer.from(record) });
    bytes += record.length;
  }
  return { found, next: undefined, total };
}

/** Selects the `max` messages that are due first, in one pass over the table and with memory for twice as many. */
async function earliest(
  { state: { delays }, pause }: SearchedStore,
  { topic, after, max }: DelayedListing,
  signal: AbortSignal,
): Promise<readonly Candidate[]> {
  let best: Candidate[] = [];
  let worst: Candidate | undefined;
  for (let slot = 0; slot < delays.end; slot += 1) {
    if (slot % stepSlots === stepSlots - 1) {
      await pause();
      signal.throwIfAborted();
    }
    if (!delays.has(slot) || delays.topicAt(slot) !== topic) continue;
    // The table has no delivery time for a message that is migrating to another broker group, so that message is listed first.
    const candidate = { dueMs: Math.max(0, delays.dueAt(slot)), number: delays.numberAt(slot), slot };
    if (compareDue(candidate, after) <= 0 || (worst !== undefined && compareDue(candidate, worst) > 0))
      continue;
    if (best.push(candidate) < 2 * max) continue;
    best = best.toSorted(compareDue).slice(0, max);
    worst = best.at(-1);
  }
  return best.toSorted(compareDue).slice(0, max);
}

/** Reads a message's record. Returns undefined if the message was delivered or recalled after the listing selected it. */
async function recordOf(
  { state: { delays }, log }: SearchedStore,
  { slot, number }: Candidate,
): Promise<Buffer | undefined> {
  // Retention may copy the message to the end of the log and delete the old record during a read.
  for (let tried = -1; delays.holds(slot, number) && delays.positionAt(slot) !== tried;) {
    tried = delays.positionAt(slot);
    const bytes = delays.bytesAt(slot);
    const record = log.readRecord(tried, bytes) ?? (await log.loadRecord(tried, bytes));
    if (record !== undefined) return record;
  }
  return undefined;
}
