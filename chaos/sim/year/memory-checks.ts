import { assert } from '../../../src/errors/flotilla-error.ts';
import { clientEventLimits } from '../../../src/model/sessions/client-events.ts';
import { defaultLimits } from '../../../src/store/limits.ts';
import { partCount } from '../../../src/store/settings/record-sums.ts';
import { tombstoneLimits } from '../../../src/store/leader/retention/tombstones.ts';
import { TopicState } from '../../../src/store/topics/topics.ts';
import { classOf, takeCensus, type Census } from './census.ts';
import { dedupWindow } from './plan.ts';
import type { LiveReplica } from './world.ts';
import { pageTopic } from '../../../src/model/delayed-messages.ts';

/**
 * A year creates and abandons more than this many topics, consumer groups, clients, sessions, locks and segments, so a collection
 * that keeps an element for each of them exceeds the limit.
 */
const elementsMax = 32;

/** The collections that may be larger, with the fixed size or the limit that the product gives them. */
const limits: Readonly<Record<string, number>> = {
  'TopicTable.#all': tombstoneLimits.kept + elementsMax,
  'IdTable.#shards': 256,
  'StartOffsets.#offsets': 4096,
  // An expired consumer group keeps its settings.
  'GroupTable.#configured': defaultLimits.quotas.groupSettings,
  'SharedWindow.#byName': dedupWindow,
  'SharedWindow.#byTag': dedupWindow,
  'SharedWindow.#freeTags': dedupWindow,
  'SyncedRecords.#parts': partCount,
  'LeaseState.attempts': 64,
  'LeaseTable.#recent.slots': 64,
  'LeaseTable.#pages[].slots': 64,
  'TailCache.#batches': 4096,
  // The cache holds 1 MiB, and a pack has over 100 bytes.
  'PackReads.#packs': 10_000,
  'PackReads.#slabs': 10_000,
  'Forecast.#samples': 360,
  'ClockFence.#samples': 1024,
  'Discards.#totals': 1000,
  'EventJournal.#entries': clientEventLimits.events,
  'LastEvents.#events': clientEventLimits.clients,
  // The constructor fills this list.
  'Leader.processors': 64,
};

const bufferBytesMax = { state: 256 << 10, process: 8 << 20 } as const;

/** Checks every table of the replicated state, after everything temporary has expired (C49). */
export function checkTables({ store: { state, queues }, self }: LiveReplica): void {
  const pending = state.delayed.size + state.delayed.pages.size + state.transactions.messages.bytes;
  assert(pending === 0, `${self.id} still has delayed messages or open transactions (C49)`);
  const pages = state.topics.get(pageTopic);
  const used = pages?.queueIds.filter((queueId) => pages.maxOffset(queueId) > 0) ?? [];
  assert(used.length > 0, 'no delayed message has been paged out (S101)');
  assert(
    used.every((queueId) => pages?.firstOffset(queueId) === pages?.maxOffset(queueId)),
    `${self.id} still has pages of delayed messages (S102)`,
  );
  const ids = state.ids.end - state.ids.first;
  assert(ids <= dedupWindow, `${self.id} remembers ${ids} message ids (C49)`);
  const excess = excessOf(
    takeCensus(state, (value) => value === queues || (value instanceof TopicState && value.deleted)),
    bufferBytesMax.state,
  );
  assert(excess === '', `the replicated state of ${self.id} keeps growing: ${excess} (C49)`);
}

/** Checks the rest of a replica's memory at the same moment (C50). */
export function checkMemory(replica: LiveReplica): void {
  const { state } = replica.store;
  const checked = new Set<object>([state, ...state.topics.all()]);
  const isSimulator = (value: object): boolean => classOf(value)?.startsWith('Sim') === true;
  const census = takeCensus(replica, (value) => checked.has(value) || isSimulator(value));
  const excess = excessOf(census, bufferBytesMax.process);
  assert(excess === '', `the memory of ${replica.self.id} keeps growing: ${excess} (C50)`);
}

function excessOf({ sizes, bufferBytes }: Census, bytesMax: number): string {
  return [...sizes]
    .filter(([field, size]) => size > (limits[field] ?? elementsMax))
    .map(([field, size]) => `${field} has ${size} elements`)
    .concat(bufferBytes > bytesMax ? [`buffers have ${bufferBytes} bytes`] : [])
    .join(', ');
}
