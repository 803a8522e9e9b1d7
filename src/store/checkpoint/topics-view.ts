import { Writer } from '../../bytes/bytes.ts';
import type { QueueProgress } from '../consumers/progress.ts';
import type { Capture, View } from '../copy-on-write.ts';
import type { ProgressByQueue } from '../topics/topic-groups.ts';
import type { TopicTable } from '../topics/topic-table.ts';

/** The topics and their progress as of one log index. */
export class TopicsView {
  readonly #table: TopicTable;
  readonly #hasLeaseRuns: boolean;
  readonly #topics: View<string, Buffer | undefined>;
  readonly #groups: View<string, ReadonlyMap<string, ProgressByQueue>>;
  readonly #queues: View<ProgressByQueue, ProgressByQueue>;
  readonly #progress: View<QueueProgress, Buffer>;

  constructor(table: TopicTable, capture: Capture) {
    const { guard, unguarded } = table;
    this.#table = table;
    this.#hasLeaseRuns = table.hasLeaseRuns;
    this.#topics = capture.view(guard.topics, (name) => unguarded.get(name)?.encode());
    this.#groups = capture.view(guard.groups, (name) => new Map(unguarded.get(name)?.groups.unguarded));
    this.#queues = capture.view(guard.queues, (byQueue) => byQueue.slice());
    this.#progress = capture.view(guard.progress, (progress) => {
      const writer = new Writer();
      progress.write(writer, this.#hasLeaseRuns);
      return writer.finish();
    });
  }

  /** Returns the encoded topic or tombstone, if there was one. */
  encoded(topic: string): Buffer | undefined {
    return this.#topics.get(topic);
  }

  groupsOf(topic: string): readonly string[] {
    return [...(this.#groupsOf(topic)?.keys() ?? [])];
  }

  /** Apart from `ref`, the fields of the returned objects may have changed, so the caller must read them through `write`. */
  progressOf(topic: string, group: string): ProgressByQueue {
    return this.#queues.get(this.#groupsOf(topic)?.get(group) ?? []);
  }

  /** Writes what `QueueProgress.write` would have written. */
  write(writer: Writer, progress: QueueProgress): void {
    const saved = this.#progress.saved(progress);
    if (saved === undefined) progress.write(writer, this.#hasLeaseRuns);
    else writer.raw(saved);
  }

  #groupsOf(topic: string): ReadonlyMap<string, ProgressByQueue> | undefined {
    return this.#groups.saved(topic) ?? this.#table.unguarded.get(topic)?.groups.unguarded;
  }
}
