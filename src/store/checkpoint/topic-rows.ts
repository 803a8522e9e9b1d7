import { Reader, Writer } from '../../bytes/bytes.ts';
import type { QueueRef } from '../commands/leases.ts';
import { QueueProgress } from '../consumers/progress.ts';
import type { Capture } from '../copy-on-write.ts';
import type { ReplicatedState } from '../state.ts';
import type { ProgressByQueue } from '../topics/topic-groups.ts';
import type { TopicTable } from '../topics/topic-table.ts';
import type { StateWrite } from './state-db.ts';
import { TopicsView } from './topics-view.ts';

/** Captured database writes, which are encoded on demand. An undefined element only ends a step. */
export type CapturedWrites = Iterable<StateWrite | undefined>;

export function writeOf(key: string, value: Buffer | undefined): StateWrite {
  return value === undefined ? { type: 'del', key } : { type: 'put', key, value };
}

/** How many queues' progress one database row holds, and the prefix of the rows' keys. */
export interface ProgressLayout {
  readonly prefix: string;
  readonly queues: number;
}

/** A row costs far more to write and load than an idle queue's progress, so queues share rows from data format 8 on. */
export const progressLayouts = {
  single: { prefix: 'p', queues: 1 },
  shared: { prefix: 'P', queues: 8 },
} as const satisfies Record<string, ProgressLayout>;

/** Captures the topics and the progress that have changed, or all of them if `whole` is set, and clears the dirty marks. */
export function topicWrites(
  state: ReplicatedState,
  capture: Capture,
  { whole, layout }: { readonly whole: boolean; readonly layout: ProgressLayout },
): CapturedWrites {
  const { topics, dirtyTopics, dirtyProgress } = state;
  const view = new TopicsView(topics, capture);
  const all = whole ? [...topics.unguarded.keys()] : [];
  state.dirtyTopics = new Set();
  state.dirtyProgress = new Set();
  const rows = new ProgressRows(view, layout);
  // Rows are looked up by name, because a deleted topic or progress shares its key with a recreated one.
  return (function* () {
    for (const { config } of dirtyTopics) yield writeOf(`t/${config.name}`, view.encoded(config.name));
    for (const { ref } of dirtyProgress) yield* rows.writesFor(ref);
    for (const name of all) {
      yield writeOf(`t/${name}`, view.encoded(name));
      for (const group of view.groupsOf(name))
        for (const progress of view.progressOf(name, group))
          if (progress !== undefined) yield* rows.writesFor(progress.ref);
    }
  })();
}

class ProgressRows {
  readonly #view: TopicsView;
  readonly #layout: ProgressLayout;
  /** The first progress of each shared row that has been encoded. */
  readonly #written = new Set<QueueProgress>();

  constructor(view: TopicsView, layout: ProgressLayout) {
    this.#view = view;
    this.#layout = layout;
  }

  *writesFor({ topic, group, queueId }: QueueRef): CapturedWrites {
    const { prefix, queues } = this.#layout;
    const from = queueId - (queueId % queues);
    const members = progressBetween(this.#view.progressOf(topic, group), from, from + queues);
    const first = members[0];
    if (first !== undefined && this.#written.has(first)) {
      yield;
      return;
    }
    // The database keeps every key in memory, and `join` creates one flat string instead of a tree of parts.
    const key = [prefix, topic, group, from].join('/');
    if (first === undefined) {
      yield { type: 'del', key };
      return;
    }
    const writer = new Writer({ capacity: 128 }).string(group).string(topic);
    if (queues === 1) this.#view.write(writer, first);
    else {
      this.#written.add(first);
      for (const progress of members) {
        const start = writer.startPrefixed();
        this.#view.write(writer, progress);
        if (writer.endPrefixed(start).length > stepBytes) yield;
      }
    }
    yield { type: 'put', key, value: writer.finish() };
  }
}

/** A row that is larger than this has many leases, and is encoded in several steps. */
const stepBytes = 4096;

/** Returns the progress on the queues with the ids [from, to). */
function progressBetween(byQueue: ProgressByQueue, from: number, to: number): readonly QueueProgress[] {
  // The last element is never undefined, so it gives the id of the topic's first queue.
  const firstQueue = (byQueue.at(-1)?.ref.queueId ?? 0) - (byQueue.length - 1);
  const found: QueueProgress[] = [];
  for (let at = Math.max(0, from - firstQueue); at < to - firstQueue; at++) {
    const progress = byQueue[at];
    if (progress !== undefined) found.push(progress);
  }
  return found;
}

export function restoreSharedRow(table: TopicTable, row: Buffer): void {
  const reader = new Reader(row);
  const names = { group: reader.string(), topic: reader.string() };
  while (reader.remaining > 0) table.restoreProgress(QueueProgress.read(reader.sub(reader.varint()), names));
}
