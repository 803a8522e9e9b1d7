import { encodeCommand } from '../../commands/commands.ts';
import type { QueueProgress } from '../../consumers/progress.ts';
import { minOffset } from '../../sources.ts';
import type { TopicState } from '../../topics/topics.ts';
import { commandWork, fixedWork } from '../command-work.ts';
import type { LeaderContext } from '../context.ts';
import { Sweep } from '../../../runtime/sweep.ts';

const checkIntervalMs = 5000;
const entriesMax = 1000;

/**
 * Acknowledges leased messages that retention has deleted. These messages cannot be redelivered, so their leases would otherwise
 * block the consumer group's committed offset permanently. Retention can delete leased messages even in a topic that keeps
 * unconsumed messages. The topic's `unconsumed` setting may have been `drop` earlier, or a consumer group may have started while
 * the floor was being advanced. Deleted messages also leave the deferred ranges.
 *
 * New messages wait behind the ones that selectors have skipped, so a new floor, a trim or a full command starts the next scan early.
 */
export class LeasesBelowFloor {
  readonly #context: LeaderContext;
  readonly #sweep: Sweep;
  #scannedMs = 0;
  #scannedFloor = 0;

  constructor(context: LeaderContext) {
    this.#context = context;
    this.#sweep = new Sweep(context.slicing);
  }

  tick(): void {
    if (this.#sweep.isRunning) return;
    const nowMs = this.#context.clock();
    const { position } = this.#context.state.floor;
    if (position === this.#scannedFloor && nowMs - this.#scannedMs < checkIntervalMs) return;
    this.#scannedFloor = position;
    this.#scannedMs = nowMs;
    const { topics } = this.#context.state;
    this.#sweep.start(topics.leased, (progress) => {
      const topic = topics.get(progress.ref.topic);
      if (topic !== undefined) this.#end(topic, progress);
    });
  }

  scan(topic: TopicState): void {
    for (const byQueue of topic.groups.values())
      for (const progress of byQueue) if (progress !== undefined) this.#end(topic, progress);
  }

  #end(topic: TopicState, { ref, leases, deferred, isSettled }: QueueProgress): void {
    if (isSettled) return;
    const kept = minOffset(topic, this.#context.queues, ref.queueId);
    if (deferred !== undefined && deferred.start < kept) {
      const span = { from: deferred.start, to: kept, members: [] };
      this.#context.workQueue.submit(fixedWork([{ kind: 'resumeRange', ...ref, ...span }], () => undefined));
    }
    const entries: number[] = [];
    for (const [offset, { generation }] of leases) {
      if (offset >= kept || entries.length === 2 * entriesMax) break;
      entries.push(offset, generation);
    }
    if (entries.length === 0) return;
    this.#context.workQueue.submit(
      commandWork({
        bytes: 64 + entries.length * 8,
        encode: () => encodeCommand({ kind: 'ack', ...ref, entries }),
        applied: () => {
          if (entries.length === 2 * entriesMax) this.#scannedMs = 0;
        },
        // A failure needs no retry, because the next scan finds these leases again.
        failed: () => undefined,
      }),
    );
  }
}
