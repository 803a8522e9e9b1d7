import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { Outcome } from '../../../errors/outcome.ts';
import { groupBy } from '../../../model/util/group-by.ts';
import { hasRecipient } from '../../../model/message/recipient.ts';
import { deadLetterTopicOf, groupOfDeadLetters, resourceKey } from '../../../model/resource-key.ts';
import { encodeCommand } from '../../commands/commands.ts';
import { copyRoomBytes } from '../../limits.ts';
import { deadLetterReason, deadLetterRecord } from '../../messages/dead-letter.ts';
import { QueueReader } from '../../queues/queue-reader.ts';
import type { Discard } from '../../../model/discards.ts';
import { addRecord } from '../command-work.ts';
import type { LeaderContext } from '../context.ts';
import type { DeadLetterProcessor } from './dead-letters.ts';
import { endingLeases } from '../leases/ending-leases.ts';
import { isAsSeen } from '../leases/seen-progress.ts';
import { SendWork } from '../send/send-work.ts';
import type { SendProcessor } from '../send/sends.ts';
import type { DraftBuilder, Work } from '../work-queue.ts';
import { firstMatchOf, rowOf, type MemberFilter } from '../receive/filters/members.ts';
import type { Unclaimed, UnclaimedState } from '../receive/filters/unclaimed.ts';
import { andThen, type Eventually } from '../../../model/filter/filter-scheduler.ts';

/** The maximum size of one batch's dead letters, unless it has only one. */
const batchBytes = 1024 * 1024;
/** The maximum number of batches in memory. A consumer group has at most one per topic, which keeps its counts exact. */
const batchesMax = 16;
/** After a batch has failed or could not start, its consumer group waits this long for the next one. */
const pauseMs = 1000;

interface Message {
  readonly offset: number;
  readonly generation: number;
  readonly filter: MemberFilter;
  /** The dead letter, or undefined if the message is skipped. */
  readonly copy: Buffer | undefined;
}

interface Processors {
  readonly sends: SendProcessor;
  readonly deadLetters: DeadLetterProcessor;
}

/** Dead-letters the messages that only expired filters match, and skips those beyond `limits.filterWindow` (S132). */
export class UnclaimedMessages {
  readonly #context: LeaderContext;
  readonly #parts: Processors;
  readonly #reader: QueueReader;
  #batches = 0;

  constructor(context: LeaderContext, parts: Processors) {
    this.#context = context;
    this.#parts = parts;
    this.#reader = new QueueReader(context);
  }

  finish(unclaimed: Unclaimed, state: UnclaimedState): void {
    const { clock } = this.#context;
    if (state.isDeadLettering || clock() < state.pausedUntilMs) return;
    state.pausedUntilMs = clock() + pauseMs;
    if (this.#batches >= batchesMax) return;
    state.isDeadLettering = true;
    this.#batches += 1;
    void this.#run(unclaimed).then((isDone) => {
      this.#batches -= 1;
      state.isDeadLettering = false;
      state.pausedUntilMs = isDone ? 0 : clock() + pauseMs;
      unclaimed.progress.nextExpiryMs = 0;
      unclaimed.onEnd();
    });
  }

  /** Resolves to whether any message was finished. */
  async #run(unclaimed: Unclaimed): Promise<boolean> {
    const messages = await this.#read(unclaimed);
    const { sends, deadLetters } = this.#parts;
    if (this.#context.closed || messages.length === 0) return false;
    if (messages.some(({ copy }) => copy !== undefined)) {
      const failure = await new Promise((resolve) =>
        deadLetters.withTopic(unclaimed.progress.ref.group, resolve),
      );
      if (failure !== undefined) return false;
    }
    return new Promise((end) => {
      this.#context.workQueue.submit(new UnclaimedWork(sends, unclaimed, messages, end));
    });
  }

  async #read({ topic, progress, offsets, expired }: Unclaimed): Promise<Message[]> {
    const { limits, unreadable } = this.#context;
    const { group, queueId } = progress.ref;
    const stored = topic.filtersOf(group);
    const room = new Map(expired.map((one) => [one, limits.filterWindow - rowOf(stored, one).deadLetters]));
    const messages: Message[] = [];
    let bytes = Math.min(batchBytes, limits.maxEntryBytes / 2 - copyRoomBytes);
    const share = this.#context.filterScheduler.share({ topic: topic.config.name, group });
    const visit = (offset: number, record: Buffer): Eventually<boolean> => {
      const withRoom = expired.filter((one) => (room.get(one) ?? 0) > 0);
      const match = firstMatchOf(share, [...new Set([...withRoom, ...expired])]);
      return andThen(match(record), (filter) => add(offset, record, filter));
    };
    const add = (offset: number, record: Buffer, filter: MemberFilter | undefined): boolean => {
      const lease = progress.leases.get(offset);
      if (lease === undefined || filter === undefined) return true;
      const left = room.get(filter) ?? 0;
      const error = `no consumer uses the filter "${filter.canonical}"`;
      const facts = { group, attempts: lease.attempt, reason: deadLetterReason.filterExpired, error };
      // A redrive that precedes the consumer's return must not lose the dead letters, so they ignore the limit.
      const isKept =
        (left > 0 || hasRecipient(record)) && groupOfDeadLetters(topic.config.name) === undefined;
      const copy = isKept ? deadLetterRecord(record, deadLetterTopicOf(group), facts) : undefined;
      bytes -= copy?.length ?? 0;
      if (bytes < 0 && messages.length > 0) return false;
      room.set(filter, left - 1);
      messages.push({ offset, generation: lease.generation, filter, copy });
      return true;
    };
    try {
      await this.#reader.each({ topic, queueId }, offsets, visit, unreadable);
    } catch (error) {
      if (!FlotillaError.is(error) || error.code === 'INTERNAL') throw error;
    }
    return messages;
  }
}

/** Writes a batch's dead letters, the acknowledgement of its messages and the filters' counts in one log entry. */
class UnclaimedWork implements Work {
  readonly bytes: number;
  readonly #sends: SendProcessor;
  readonly #unclaimed: Unclaimed;
  readonly #messages: readonly Message[];
  readonly #end: (isDone: boolean) => void;
  readonly #sent: SendWork[] = [];
  readonly #finished: Message[] = [];

  constructor(
    sends: SendProcessor,
    unclaimed: Unclaimed,
    messages: readonly Message[],
    end: (isDone: boolean) => void,
  ) {
    this.#sends = sends;
    this.#unclaimed = unclaimed;
    this.#messages = messages;
    this.#end = end;
    this.bytes = messages.reduce((sum, { copy }) => sum + 16 + (copy?.length ?? 0), 256);
    for (const { source } of new Set(messages.map(({ filter }) => filter)))
      this.bytes += 256 + Buffer.byteLength(source.expression);
  }

  emit(draft: DraftBuilder): boolean {
    const { context } = this.#sends;
    const { topic, progress, isCurrent } = this.#unclaimed;
    const { ref, next, leases } = progress;
    const isEnding = endingLeases(context.workQueue, draft, ref);
    if (
      isCurrent() &&
      !context.resetting.has(progress) &&
      isAsSeen(context, { ...ref, topic, progress, fromNext: next })
    )
      for (const message of this.#messages) {
        const { offset, generation, copy } = message;
        if (leases.get(offset)?.generation !== generation || isEnding(offset, generation)) continue;
        if (copy === undefined || this.#store(copy, draft)) this.#finished.push(message);
      }
    if (this.#finished.length === 0) {
      this.#end(false);
      return false;
    }
    const entries = this.#finished.flatMap(({ offset, generation }) => [offset, generation]);
    addRecord(draft, encodeCommand({ kind: 'ack', ...ref, entries }));
    for (const [{ source }, messages] of groupBy(this.#finished, ({ filter }) => filter)) {
      const skipped = skippedIn(messages);
      const added = { source, deadLetters: messages.length - skipped, skipped };
      addRecord(
        draft,
        encodeCommand({ kind: 'countExpiredFilter', group: ref.group, topic: ref.topic, added }),
      );
    }
    return true;
  }

  /** Adds a dead letter to the entry. Returns false if it is refused. */
  #store(records: Buffer, draft: DraftBuilder): boolean {
    const topic = resourceKey(deadLetterTopicOf(this.#unclaimed.progress.ref.group));
    let isRefused = false;
    const send = SendWork.ofCopy(this.#sends, { topic, records }, ({ kind }) => {
      isRefused = kind !== 'done';
    });
    if (send.emit(draft)) this.#sent.push(send);
    return !isRefused;
  }

  get #discard(): Discard {
    const { topic, group } = this.#unclaimed.progress.ref;
    return { topic, reader: group, reason: 'filter-expired', count: skippedIn(this.#finished) };
  }

  undo(): void {
    for (const send of this.#sent.toReversed()) send.undo();
  }

  applied(): void {
    const { traffic, discards } = this.#sends.context;
    const { topic, group } = this.#unclaimed.progress.ref;
    for (const send of this.#sent) {
      send.applied();
      traffic.deadLettered(topic, group);
    }
    discards.record(this.#discard);
    this.#end(true);
  }

  failed(outcome: Outcome<never>): void {
    for (const send of this.#sent) send.failed(outcome);
    this.#sends.context.discards.recordIfUnknown(outcome, [this.#discard]);
    this.#end(false);
  }
}

function skippedIn(messages: readonly Message[]): number {
  return messages.filter(({ copy }) => copy === undefined).length;
}
