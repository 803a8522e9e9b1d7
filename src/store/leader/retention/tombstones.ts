import { dataFormats } from '../../../model/data-formats.ts';
import type { TopicConfig } from '../../../model/topics.ts';
import { encodeCommand } from '../../commands/commands.ts';
import { keepsTombstone } from '../../topics/start-offsets.ts';
import { addRecord } from '../command-work.ts';
import type { LeaderContext } from '../context.ts';
import { commandsInFlight } from './in-flight.ts';

/** The newest `kept` tombstones stay. Others stay for `minAgeMs`, because they keep late placements from recreating their topics. */
export const tombstoneLimits = { kept: 256, minAgeMs: 600_000 } as const;
const checkIntervalMs = 10_000;
const removalsMax = 1000;

/** Removes the tombstones of deleted topics, so that short-lived topics cannot grow the replicated state without bound (S28). */
export class Tombstones {
  readonly #context: LeaderContext;
  /** When this leader first saw each tombstone. A recreated topic has a new configuration object. */
  readonly #seenMs = new WeakMap<TopicConfig, number>();
  #checkAtMs = 0;

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  tick(): void {
    const { state, elapsedMs, format, workQueue } = this.#context;
    const nowMs = elapsedMs();
    if (nowMs < this.#checkAtMs || format() < dataFormats.retention) return;
    this.#checkAtMs = nowMs + checkIntervalMs;
    const tombstones = [...state.topics.all()]
      .filter(({ deleted, config }) => deleted && !keepsTombstone(config.name))
      .map((topic) => ({ topic, seenMs: this.#seenMs.get(topic.config) ?? nowMs }));
    for (const { topic, seenMs } of tombstones) this.#seenMs.set(topic.config, seenMs);
    const removable = tombstones
      .toSorted((a, b) => a.seenMs - b.seenMs)
      .slice(0, -tombstoneLimits.kept)
      .filter(({ seenMs }) => nowMs - seenMs >= tombstoneLimits.minAgeMs);
    for (const { topic } of removable.slice(0, removalsMax))
      workQueue.submit({
        bytes: 256,
        emit: (draft) => {
          if (!topic.deleted || commandsInFlight(this.#context, draft, topic).length > 0) return false;
          addRecord(draft, encodeCommand({ kind: 'forgetTopic', name: topic.config.name }));
          return true;
        },
        applied: () => undefined,
        // The next check finds the tombstone again.
        failed: () => undefined,
      });
  }
}
