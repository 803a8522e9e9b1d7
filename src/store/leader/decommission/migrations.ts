import { ownerOf, ownersOf, sliceOf } from '../../../model/placement.ts';
import { messageKind, messageRecord, messageView } from '../../../model/message/message-record.ts';
import type { Reply, SendRequest, SendResult } from '../../api.ts';
import { deadLetterTopicConfig } from '../../messages/dead-letter.ts';
import { copyRoomBytes } from '../../limits.ts';
import type { LeaderContext } from '../context.ts';
import type { PendingRecords } from '../delays-and-transactions/pending-records.ts';
import { noTopic } from '../refusals.ts';
import { SendWork } from '../send/send-work.ts';
import type { SendProcessor } from '../send/sends.ts';
import type { TopicState } from '../../topics/topics.ts';
import { isPerBrokerGroup } from '../../../model/resource-key.ts';
import type { TopicProcessor } from '../topics/topics.ts';
import { MigrationWork, type MigratingMessage } from './migration-work.ts';
import { formatOfRecipients } from '../../../model/message/recipient.ts';
import type { DelayProcessor } from '../delays-and-transactions/delays.ts';

/** The maximum number and total size of the messages that one call of `begin` starts to migrate. */
const batchMax = 4000;
const batchBytesMax = 4 * 1024 * 1024;
/**
 * The maximum size of one request that migrates messages to another broker group. Only a request with a single large message may
 * exceed this size. A request of this size fits in a log entry even with the smallest segment size.
 */
const migrationBytesMax = 512 * 1024;
/** Limits one search for messages to migrate. The search scans at most this many slots in each table of pending messages. */
const searchedMax = 20_000;

/** Delayed or uncommitted messages of one topic that are sent to another broker group in one request. */
export interface MigrationBatch {
  readonly brokerGroup: string;
  /** The send request for the destination broker group. It holds the messages in the form in which their producers sent them. */
  readonly request: SendRequest;
  readonly messages: readonly MigratingMessage[];
}

/**
 * Migrates delayed messages and open transactions to other broker groups. Three steps move each message exactly once:
 * 1. The source records the message's destination in its Raft log. From then on, it no longer delivers, commits or cancels the
 *    message.
 * 2. The destination stores the message. The message may arrive more than once, so the destination deduplicates it by id.
 * 3. The source records in its Raft log that the message has arrived.
 *
 * The migrations in flight are part of the replicated state, so a new leader resumes where the previous leader stopped.
 */
export class MigrationProcessor {
  readonly #context: LeaderContext;
  readonly #processors: {
    readonly sends: SendProcessor;
    readonly topics: TopicProcessor;
    readonly delays: DelayProcessor;
  };
  readonly #kinds: readonly PendingRecords[];
  /** Where the next search for messages to migrate resumes. Maps each table (delayed messages or open transactions) to a slot. */
  readonly #searched = new Map<PendingRecords, number>();

  constructor(
    context: LeaderContext,
    parts: {
      readonly sends: SendProcessor;
      readonly topics: TopicProcessor;
      readonly delays: DelayProcessor;
      readonly kinds: readonly PendingRecords[];
    },
  ) {
    this.#context = context;
    this.#processors = parts;
    this.#kinds = parts.kinds;
  }

  /** The number of delayed messages and open transactions that have not been migrated yet. */
  get remaining(): number {
    const { delayed, transactions } = this.#context.state;
    return delayed.size + transactions.messages.size;
  }

  /**
   * Starts to migrate a batch of messages whose slices now belong to any of `brokerGroups`. Does nothing unless the local broker
   * group is being decommissioned, or their topic is stranded. A destination that already has a migration in flight is skipped.
   * Resolves once the log records the destination of each message.
   */
  async begin(brokerGroups: readonly string[]): Promise<void> {
    const { state, relocation } = this.#context;
    const isDue = (name: string): boolean =>
      relocation.isStranded(name) &&
      state.delayed.countOf(name) + state.transactions.messages.countOf(name) > 0;
    if (!relocation.isLeaving && ![...state.relocations.of('').keys()].some(isDue)) return;
    const busy = new Set(this.#inFlight().map((message) => this.#groupOf(message)));
    const free = new Set(brokerGroups.filter((group) => !busy.has(group)));
    let chosen = this.#choose(free);
    const paged = chosen.length === 0 && free.size > 0 ? this.#nextPagedTopic() : undefined;
    if (paged !== undefined) {
      await this.#processors.delays.loader.loadOldest(state.delayed.pagesOf(paged));
      chosen = this.#choose(free);
    }
    if (chosen.length > 0) await this.#log('carry', chosen);
  }

  /** Returns a topic whose delayed messages must migrate, but are all in pages. */
  #nextPagedTopic(): string | undefined {
    const { state, relocation, groupName } = this.#context;
    return [...state.delayed.paged.names()].find((name) => {
      const placement = state.topics.get(name)?.config.placement;
      if (placement === undefined || state.delays.countOf(name) > 0) return false;
      return (
        (relocation.isLeaving || relocation.isStranded(name)) && !ownersOf(placement).includes(groupName)
      );
    });
  }

  /**
   * Builds the send requests for the messages that are migrating to any of `brokerGroups`. A message whose record cannot be read
   * right now is left out.
   */
  async batches(brokerGroups: readonly string[]): Promise<readonly MigrationBatch[]> {
    const byPlace = new Map<
      string,
      { readonly brokerGroup: string; readonly topic: string; list: MigratingMessage[] }
    >();
    for (const message of this.#inFlight()) {
      const brokerGroup = this.#groupOf(message);
      if (!brokerGroups.includes(brokerGroup)) continue;
      const topic = topicOf(message);
      const place = byPlace.get(`${brokerGroup} ${topic}`) ?? { brokerGroup, topic, list: [] };
      byPlace.set(`${brokerGroup} ${topic}`, place);
      place.list.push(message);
    }
    const batches: MigrationBatch[] = [];
    const bytesMax = Math.min(migrationBytesMax, this.#context.limits.maxEntryBytes - copyRoomBytes);
    for (const { brokerGroup, topic, list } of byPlace.values())
      for (const messages of inParts(list, bytesMax)) {
        const read = await Promise.all(messages.map(readRecord));
        const records = read.filter((record) => record !== undefined);
        if (records.length === 0) continue;
        const request = { topic, records: Buffer.concat(records), count: records.length };
        batches.push({ brokerGroup, request, messages: messages.filter((_, at) => read[at] !== undefined) });
      }
    return batches;
  }

  /** Records in the log that the destination broker group has stored the messages. If the write fails, they are resent later. */
  end({ messages }: MigrationBatch): Promise<void> {
    return this.#log('carried', messages);
  }

  /**
   * Stores the delayed messages, open transactions or dead letters that arrive from a broker group that is being decommissioned.
   * Skips duplicates.
   */
  take(request: SendRequest, reply: Reply<SendResult>): void {
    const { sends, topics } = this.#processors;
    const refusal = this.#context.workQueue.refusal(formatOfRecipients([request.records]));
    if (refusal !== undefined) return reply(refusal);
    const topic = sends.topic(request.topic);
    if (topic !== undefined) return this.#store(topic, request, reply);
    if (!isPerBrokerGroup(request.topic))
      return this.#context.reads.read(reply, () => noTopic(request.topic));
    return topics.create({ ...deadLetterTopicConfig(request.topic), isRestored: true }, (outcome) => {
      const created = sends.topic(request.topic);
      if (created !== undefined) this.#store(created, request, reply);
      else reply(outcome.kind === 'done' ? noTopic(request.topic) : outcome);
    });
  }

  #store(topic: TopicState, request: SendRequest, reply: Reply<SendResult>): void {
    const { sends } = this.#processors;
    const { share } = sends.tail(topic);
    const work = new SendWork(sends, request, { reply, share, kind: 'carried' });
    this.#context.workQueue.submit(work);
  }

  #log(kind: 'carry' | 'carried', messages: readonly MigratingMessage[]): Promise<void> {
    return new Promise((resolve) => {
      this.#context.workQueue.submit(new MigrationWork(kind, messages, resolve));
    });
  }

  #inFlight(): MigratingMessage[] {
    return this.#kinds.flatMap((pending) =>
      [...pending.messages.migrating].flatMap((slot) => {
        const waiting = pending.at(slot);
        const part = pending.messages.migratedTo(slot);
        const isOver = part === undefined || !pending.isIdle(waiting);
        return isOver ? [] : [{ pending, waiting, part, idHash: pending.messages.idAt(slot) }];
      }),
    );
  }

  #groupOf(message: MigratingMessage): string {
    const placement = this.#context.state.topics.get(topicOf(message))?.config.placement;
    return placement?.groups[message.part] ?? '';
  }

  /**
   * Selects the next messages to migrate. The scan runs from the table's highest slot downwards, so that the table shrinks and
   * freed slots need not be scanned again.
   */
  #choose(brokerGroups: ReadonlySet<string>): MigratingMessage[] {
    const chosen: MigratingMessage[] = [];
    if (brokerGroups.size === 0 || this.#context.closed) return chosen;
    let bytes = 0;
    for (const pending of this.#kinds) {
      const { end } = pending.messages;
      let slot = Math.min(this.#searched.get(pending) ?? end, end);
      for (let remaining = Math.min(searchedMax, end); remaining > 0; remaining--) {
        if (chosen.length >= batchMax || bytes >= batchBytesMax) break;
        slot = (slot === 0 ? end : slot) - 1;
        const message = this.#leaving(pending, slot);
        if (message === undefined || !brokerGroups.has(this.#groupOf(message))) continue;
        chosen.push(message);
        bytes += message.waiting.bytes;
      }
      this.#searched.set(pending, slot);
    }
    return chosen;
  }

  /**
   * Returns the delayed or uncommitted message in a table slot if the message should migrate, and undefined otherwise. A message
   * should migrate if its slice now belongs to another broker group.
   */
  #leaving(pending: PendingRecords, slot: number): MigratingMessage | undefined {
    const { messages } = pending;
    const waiting = pending.at(slot);
    if (!messages.has(slot) || !pending.isIdle(waiting) || !this.#mayMigrate(pending, slot)) return undefined;
    const placement = this.#context.state.topics.get(messages.topicAt(slot))?.config.placement;
    if (placement === undefined) return undefined;
    const idHash = messages.idAt(slot);
    const part = ownerOf(placement, sliceOf(idHash, 0));
    const isHere = placement.groups[part] === this.#context.groupName;
    return isHere ? undefined : { pending, waiting, idHash, part };
  }

  /**
   * Whether the leader may assign a destination broker group to the message. Returns true if the message has no destination yet,
   * or if its destination is permanently gone.
   */
  #mayMigrate(pending: PendingRecords, slot: number): boolean {
    const { relocation } = this.#context;
    if (!relocation.isLeaving && !relocation.isStranded(pending.messages.topicAt(slot))) return false;
    const part = pending.messages.migratedTo(slot);
    const placement = this.#context.state.topics.get(pending.messages.topicAt(slot))?.config.placement;
    const destination = part === undefined ? undefined : placement?.groups[part];
    return destination === undefined || this.#context.state.brokerGroups.isGone(destination);
  }
}

function topicOf({ pending, waiting }: MigratingMessage): string {
  return pending.messages.topicAt(waiting.slot);
}

/** Splits the messages, in order, into chunks of at most `bytesMax` bytes. A larger message gets its own chunk. */
function inParts(
  messages: readonly MigratingMessage[],
  bytesMax: number,
): readonly (readonly MigratingMessage[])[] {
  const parts: MigratingMessage[][] = [];
  let room = 0;
  for (const message of messages) {
    room -= message.waiting.bytes;
    const part = parts.at(-1);
    if (part !== undefined && room >= 0) part.push(message);
    else {
      parts.push([message]);
      room = bytesMax - message.waiting.bytes;
    }
  }
  return parts;
}

/**
 * Reads a pending message's record and restores the form in which the producer sent it. Resolves to undefined if the record
 * cannot be read right now.
 */
function readRecord({ pending, waiting }: MigratingMessage): Promise<Buffer | undefined> {
  return new Promise((resolve) => {
    pending.read(waiting, (record) => {
      if (record === undefined) return resolve(undefined);
      const sent = Buffer.from(record);
      sent.writeUInt8(messageKind, messageRecord.kind);
      messageView.assign(sent, 0, { queueId: 0, queueOffset: 0, storeTimestampMs: 0 });
      return resolve(sent);
    });
  });
}
