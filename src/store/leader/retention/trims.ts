import { done } from '../../../errors/outcome.ts';
import { dataFormats } from '../../../model/data-formats.ts';
import type { DiscardReason } from '../../../model/discards.ts';
import type { Reply } from '../../api.ts';
import { encodeCommand, type Command } from '../../commands/commands.ts';
import type { QueueOffset } from '../../commands/floor.ts';
import type { QueueProgress } from '../../consumers/progress.ts';
import { deadLetterRetentionOf, readersOf, type Holder } from '../../retention/holders.ts';
import { releasedTo, type TopicRelease } from '../../retention/release.ts';
import type { TopicState } from '../../topics/topics.ts';
import { addRecord } from '../command-work.ts';
import type { LeaderContext } from '../context.ts';
import type { DraftBuilder } from '../work-queue.ts';
import { changesSettings, commandsInFlight, firstOffsetAhead, neededAfter } from './in-flight.ts';
import { RemoteConsumers } from './remote-consumers.ts';

interface Trim extends Pick<TopicRelease, 'topic' | 'config'> {
  /** Returns the new first offsets. It is called when the command is written. */
  decide(inFlight: readonly Command[]): readonly QueueOffset[];
  reasonFor(reader: Holder): DiscardReason;
}

/** The offsets [from, to) that a trim deletes ahead of a reader. */
interface Overtaken {
  readonly reader: Holder;
  readonly progress: QueueProgress | undefined;
  readonly from: number;
  readonly to: number;
}

/**
 * Raises first offsets, and counts the messages that consumer groups lose as a result (S27). A trim has no effect if the topic's
 * settings have changed since it was requested, so callers check again later.
 */
export class TrimProcessor {
  readonly remoteConsumers: RemoteConsumers;
  readonly #context: LeaderContext;
  readonly #onTrimmed: (topic: TopicState) => void;

  constructor(context: LeaderContext, onTrimmed: (topic: TopicState) => void) {
    this.remoteConsumers = new RemoteConsumers(context);
    this.#context = context;
    this.#onTrimmed = onTrimmed;
  }

  /** Whether the broker group's data format has first offsets and queue files. */
  get isEnabled(): boolean {
    return this.#context.format() >= dataFormats.retention;
  }

  /** Deletes the released messages that no reader needs at the command's place in the log (S26). */
  release({ topic, config, deadLetterRetentionMs, queues }: TopicRelease, reply: Reply<null>): void {
    const decide = (inFlight: readonly Command[]): readonly QueueOffset[] => {
      const { state, resetting } = this.#context;
      if (deadLetterRetentionOf(state, topic) !== deadLetterRetentionMs) return [];
      if ([...resetting].some(({ ref }) => ref.topic === config.name)) return [];
      return queues.map((queue) => ({
        queueId: queue.queueId,
        offset: inFlight.reduce(
          (offset, command) => Math.min(offset, neededAfter(command, topic, queue.queueId)),
          releasedTo(this.#context, topic, queue),
        ),
      }));
    };
    const reasonFor = ({ kind }: Holder): DiscardReason => {
      if (kind === 'no-consumer') return kind;
      if (kind === 'dead-letters') return 'dead-letter-retention';
      return config.unconsumed === 'drop' ? 'retention' : 'expired';
    };
    this.#submit({ topic, config, decide, reasonFor }, reply);
  }

  /** Deletes the messages below the given offsets, even if readers need them. */
  force(
    topic: TopicState,
    firstOffsets: readonly QueueOffset[],
    reason: DiscardReason,
    reply: Reply<null>,
  ): void {
    this.#submit({ topic, config: topic.config, decide: () => firstOffsets, reasonFor: () => reason }, reply);
  }

  #submit(trim: Trim, reply: Reply<null>): void {
    let overtaken: readonly Overtaken[] = [];
    this.#context.workQueue.submit({
      bytes: 256 + 12 * trim.topic.queueIds.length,
      since: dataFormats.retention,
      emit: (draft) => {
        overtaken = this.#emit(draft, trim);
        return true;
      },
      applied: () => {
        this.#count(trim, overtaken);
        if (overtaken.length > 0) this.#onTrimmed(trim.topic);
        reply(done(null));
      },
      failed: (outcome) => {
        // The next leader may commit the trim, but would not count it.
        if (outcome.kind === 'unknown') this.#count(trim, overtaken);
        reply(outcome);
      },
    });
  }

  #emit(draft: DraftBuilder, trim: Trim): readonly Overtaken[] {
    const { topic, config } = trim;
    if (this.#context.state.relocations.isFenced(config.name)) return [];
    const inFlight = commandsInFlight(this.#context, draft, topic);
    const isCurrent = this.#context.state.topics.get(config.name)?.config === config;
    if (!isCurrent || inFlight.some(changesSettings)) return [];
    const firstOffsets = trim
      .decide(inFlight)
      .filter(({ queueId, offset }) => offset > topic.firstOffset(queueId));
    const overtaken = firstOffsets.flatMap(({ queueId, offset: to }) => {
      const from = firstOffsetAhead(this.#context, draft, topic, queueId);
      return readersOf(this.#context, topic, queueId)
        .filter(({ kind, offset }) => kind !== 'session' && offset < to)
        .map((reader) => ({ reader, progress: topic.progress(reader.name, queueId), from, to }));
    });
    if (firstOffsets.length > 0)
      addRecord(draft, encodeCommand({ kind: 'trimTopic', name: config.name, firstOffsets }));
    return overtaken;
  }

  #count(trim: Trim, overtaken: readonly Overtaken[]): void {
    const totals = new Map<string, { readonly reason: DiscardReason; readonly count: number }>();
    for (const range of overtaken) {
      const { reader } = range;
      const count = (totals.get(reader.name)?.count ?? 0) + unacknowledgedIn(range);
      totals.set(reader.name, { reason: trim.reasonFor(reader), count });
    }
    for (const [reader, total] of totals)
      this.#context.discards.record({ topic: trim.config.name, reader, ...total });
  }
}

function unacknowledgedIn({ progress, from, to }: Overtaken): number {
  return Math.max(0, to - Math.max(from, progress?.next ?? 0)) + (progress?.countUnfinished(from, to) ?? 0);
}
