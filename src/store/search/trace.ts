import type { QueueProgress } from '../consumers/progress.ts';
import { commitAtAppendAt } from '../../commitlog/format/batch.ts';
import { recordKind, recordPrefix } from '../../commitlog/format/layout.ts';
import { logStart } from '../../model/message/message-search.ts';
import {
  traceLimits,
  type Consumption,
  type MessageTrace,
  type TraceStep,
  type TraceStepName,
} from '../../model/message/message-trace.ts';
import { messageRecord, messageView } from '../../model/message/message-record.ts';
import { deadLetterKey, groupOfDeadLetters } from '../../model/resource-key.ts';
import { toTerm } from '../../raft/core/types.ts';
import type { BatchInfo } from '../../raft/driver/raft-log.ts';
import { decodeCommand, type Command } from '../commands/commands.ts';
import { originOf } from '../messages/dead-letter.ts';
import { CommandSteps, type CommandStep, type QueuedMessage } from './command-steps.ts';
import { queueName, runHashes, topicHash, viewOf, viewOfText, waitingHash } from './hashes.ts';
import { idHashes, Matcher } from './matching.ts';
import { Search, type SearchedStore } from './search.ts';
import { isVisibleTo } from '../../model/message/recipient.ts';

/**
 * How many bytes of the log a trace reads to find out when Raft committed a message. Each log entry records the commit index at
 * the time of its append, so the trace looks for the first later entry that shows the message as committed.
 */
const commitBytes = 4 * 1024 * 1024;

/** One record in the log that holds the traced message, such as the original or a dead letter. */
interface Copy {
  readonly record: Buffer;
  readonly kind: number;
  readonly topic: string;
  readonly entry: Pick<BatchInfo, 'index' | 'term' | 'storeTimestampMs' | 'offset' | 'bytes'>;
  readonly position: number;
}

const noDetails = { group: '', clientId: '', attempt: 0, untilMs: undefined, broker: '' } as const;

/** Reconstructs from the log the history of one message id: the message itself, its dead letters and its redriven copies. */
export class Trace {
  readonly #store: SearchedStore;
  readonly #signal: AbortSignal;
  readonly #copies: Copy[] = [];
  readonly #steps: TraceStep[] = [];
  readonly #gaps: string[] = [];

  constructor(store: SearchedStore, signal: AbortSignal) {
    this.#store = store;
    this.#signal = signal;
  }

  /** @param topic the topic to search, or '' for all topics */
  async run(messageId: string, topic: string): Promise<MessageTrace> {
    await this.#findCopies(messageId, topic);
    if (this.#copies.length === 0 && this.#store.state.keepsBelowFloor)
      return this.#belowFloor(messageId, topic);
    for (const copy of this.#copies) {
      await this.#stored(copy);
      if (copy.kind === recordKind.message || copy.kind === recordKind.pack) await this.#consumed(copy);
      else await this.#waited(copy);
    }
    const steps = this.#steps.toSorted((a, b) => a.position - b.position).slice(0, traceLimits.steps);
    if (steps.length < this.#steps.length)
      this.#gaps.push(`only the first ${traceLimits.steps} steps are shown`);
    return { steps: await this.#withBrokers(steps), consumption: this.#consumption(), gaps: this.#gaps };
  }

  /** Queue files keep messages but no commands, so this trace has only the store time and the current state. */
  async #belowFloor(messageId: string, topic: string): Promise<MessageTrace> {
    const gaps = this.#gaps;
    if (topic === '') return { steps: [], consumption: [], gaps };
    const unfiltered = { key: '', tag: '', sql: '', text: '', fromMs: 0, toMs: 0 };
    const wanted = { topic, messageId, order: 'oldest', max: traceLimits.copies, ...unfiltered } as const;
    const { found, next } = await new Search(this.#store, wanted, this.#signal).run({
      from: logStart,
      since: logStart,
    });
    if (found.length > 0)
      gaps.push('only the current state is shown, because the message has moved to a queue file');
    else if (next !== undefined) gaps.push(`only the oldest queue files of topic ${topic} were searched`);
    const steps = found.map(({ record, next: { position } }): TraceStep => ({
      step: 'stored',
      atMs: messageView.storeTimestampMs(record, 0),
      term: 0,
      position,
      brokerGroup: this.#store.groupName,
      ...noDetails,
      ...(messageView.isMessage(record, 0)
        ? queuedMessage({ topic, record })
        : {
            step: 'delayed',
            untilMs: messageView.queueOffset(record, 0),
            topic,
            queueId: undefined,
            queueOffset: undefined,
          }),
    }));
    const consumption = found.flatMap(({ record }) =>
      messageView.isMessage(record, 0) ? this.#consumptionOf({ topic, record }) : [],
    );
    return { steps, consumption, gaps };
  }

  async #findCopies(messageId: string, topic: string): Promise<void> {
    const matcher = new Matcher({ topic, messageId, key: '', tag: '' });
    const from = this.#store.state.floor.position;
    const listed = { topic, hashes: idHashes(messageId) };
    const end = await this.#store.finder.visit(listed, { from }, (entry, at) => {
      this.#signal.throwIfAborted();
      const position = entry.offset + at;
      for (const { record } of matcher.in(entry.data, at))
        this.#found({ ...copyOf(record, entry), position });
      return this.#copies.length < traceLimits.copies;
    });
    if (end !== undefined)
      this.#gaps.push(`the log was searched for the message only up to ${await this.#timeAt(end)}`);
    const origin = this.#copies[0] === undefined ? undefined : originOf(this.#copies[0].record);
    if (origin !== undefined && topic === '')
      this.#gaps.push(
        `the earlier history in topic ${origin.topic} is unknown because retention has deleted it`,
      );
  }

  /**
   * Adds a stored copy of the message. A delayed or uncommitted message counts only once, even if retention has rewritten its
   * record.
   */
  #found(copy: Copy): void {
    const { kind, record } = copy;
    const isSame = (other: Copy): boolean =>
      other.kind === kind && idKeyOf(other.record).equals(idKeyOf(record));
    const waits = kind === recordKind.delayed || kind === recordKind.half;
    if (!waits || !this.#copies.some(isSame)) this.#copies.push(copy);
  }

  async #stored(copy: Copy): Promise<void> {
    const { kind, record, position } = copy;
    const step = kind === recordKind.delayed ? 'delayed' : kind === recordKind.half ? 'half' : 'stored';
    const untilMs = kind === recordKind.delayed ? messageView.queueOffset(record, 0) : undefined;
    this.#add(copy, copy.entry, { step, group: '', untilMs }, position);
    const later = await this.#store.history.entriesAt(copy.entry.offset + copy.entry.bytes, commitBytes);
    const knows = later.find(({ data }) => commitAtAppendAt(data) >= copy.entry.index);
    const atMs = knows?.storeTimestampMs;
    const { term } = copy.entry;
    this.#steps.push({ ...this.#about(copy), step: 'synced', atMs, term, position });
  }

  /** Adds a trace step for each command in the log, such as a lease or an ack, that affects this stored copy of the message. */
  async #consumed(copy: Copy): Promise<void> {
    const message = queuedMessage(copy);
    const name = queueName(topicHash(viewOfText(message.topic)), message.queueId);
    const commands = new CommandSteps(message);
    await this.#follow(copy, runHashes(name, message.queueOffset), (command, entry) => {
      const step = commands.read(command, entry);
      if (step === undefined || !isVisibleTo(copy.record, step.group)) return undefined;
      return { ...step, step: this.#meaning(step, message, entry) };
    });
  }

  /**
   * Adds a trace step for each command, such as a recall or a rollback, that affected a delayed or transactional message before
   * the message reached a queue.
   */
  async #waited(copy: Copy): Promise<void> {
    const key = idKeyOf(copy.record);
    await this.#follow(copy, [waitingHash(viewOf(key))], (command) => {
      if ((command.kind === 'recall' || command.kind === 'recallPaged') && command.idHash.equals(key))
        return { step: 'recalled', group: '' };
      if (command.kind === 'rollback' && command.idHash.equals(key))
        return { step: command.expired ? 'expired' : 'rolledBack', group: '' };
      const isChecked =
        command.kind === 'checked' && command.entries.some(({ idHash }) => idHash.equals(key));
      return isChecked ? { step: 'checked', group: '', untilMs: command.nextMs } : undefined;
    });
  }

  async #follow(
    copy: Copy,
    hashes: readonly number[],
    read: (command: Command, entry: BatchInfo) => CommandStep | undefined,
  ): Promise<void> {
    const listed = { topic: copy.topic, hashes };
    const end = await this.#store.finder.visit(listed, { from: copy.position }, (entry, at) => {
      this.#signal.throwIfAborted();
      if (entry.data[at + recordPrefix.kind] !== recordKind.command) return true;
      const step = read(decodeCommand(entry.data, at), entry);
      if (step !== undefined) this.#add(copy, entry, step, entry.offset + at);
      return this.#steps.length <= traceLimits.steps;
    });
    if (end !== undefined)
      this.#gaps.push(
        `the history of the message in topic ${copy.topic} after ${await this.#timeAt(end)} was not searched`,
      );
  }

  /**
   * Returns the name to show for a trace step. An ack is shown as 'deadLettered' or 'redriven' if the same log entry also stores
   * a new copy of the message.
   */
  #meaning({ step, group }: CommandStep, { topic }: QueuedMessage, entry: BatchInfo): TraceStepName {
    if (step !== 'acknowledged' && step !== 'reset') return step;
    const made = this.#copies.filter((copy) => copy.entry.index === entry.index);
    if (made.some((copy) => copy.topic === deadLetterKey(group))) return 'deadLettered';
    return groupOfDeadLetters(topic) === group && made.length > 0 ? 'redriven' : step;
  }

  #add(
    copy: Copy,
    { storeTimestampMs: atMs, term }: Pick<BatchInfo, 'storeTimestampMs' | 'term'>,
    step: CommandStep,
    position: number,
  ): void {
    const last = this.#steps.at(-1);
    // A reset consists of several commands but is shown as one step.
    if (last?.step === 'reset' && step.step === 'reset' && last.atMs === atMs && last.group === step.group)
      return;
    const offsetMs = this.#store.state.timeline.offsetAt(position);
    const until = step.untilMs === undefined ? {} : { untilMs: Math.max(0, step.untilMs - offsetMs) };
    this.#steps.push({ ...this.#about(copy), ...step, ...until, atMs, term, position });
  }

  #about(copy: Copy): typeof noDetails & Pick<TraceStep, 'topic' | 'brokerGroup'> {
    return { ...noDetails, ...placeOf(copy), brokerGroup: this.#store.groupName };
  }

  async #withBrokers(steps: readonly TraceStep[]): Promise<TraceStep[]> {
    const leaders = new Map<number, string>();
    for (const { term } of steps)
      if (!leaders.has(term)) leaders.set(term, (await this.#store.history.leaderOf(toTerm(term))) ?? '');
    return steps.map((step) => ({ ...step, broker: leaders.get(step.term) ?? '' }));
  }

  async #timeAt(position: number): Promise<string> {
    const [entry] = await this.#store.history.entriesAt(position, 1);
    return new Date(entry?.storeTimestampMs ?? this.#store.state.lastTimestampMs).toISOString();
  }

  #consumption(): readonly Consumption[] {
    return this.#copies
      .filter(({ kind }) => kind !== recordKind.delayed && kind !== recordKind.half)
      .flatMap((copy) => this.#consumptionOf(copy));
  }

  #noteClassic(progress: QueueProgress | undefined): void {
    if (progress === undefined || progress.mode === 'leases') return;
    const gap = `deliveries to consumer group ${progress.ref.group} are not recorded, because classic consumers only commit offsets`;
    if (!this.#gaps.includes(gap)) this.#gaps.push(gap);
  }

  #consumptionOf(copy: Pick<Copy, 'topic' | 'record'>): readonly Consumption[] {
    const message = queuedMessage(copy);
    const { queueId, queueOffset } = message;
    const topic = this.#store.state.topics.get(message.topic);
    if (topic === undefined || queueOffset < topic.firstOffset(queueId)) return [];
    const groups = [...topic.groups.keys()].filter((group) => isVisibleTo(copy.record, group));
    return groups.map((group) => {
      const progress = topic.progress(group, queueId);
      this.#noteClassic(progress);
      const lease = progress?.leases.get(queueOffset);
      const isNew =
        progress === undefined ||
        queueOffset >= progress.next ||
        progress.deferred?.has(queueOffset) === true;
      const isHeld = lease !== undefined && lease.attempt > 0 && lease.deadlineMs > this.#store.nowMs();
      const state = isNew ? 'notDelivered' : lease === undefined ? 'done' : isHeld ? 'inHand' : 'waits';
      return { ...message, group, state, attempts: lease?.attempt ?? 0 };
    });
  }
}

function copyOf(record: Buffer, entry: BatchInfo): Omit<Copy, 'position'> {
  const { index, term, storeTimestampMs, offset, bytes } = entry;
  const kind = record.readUInt8(recordPrefix.kind);
  const topic = messageView.topic(record, 0);
  return { record, kind, topic, entry: { index, term, storeTimestampMs, offset, bytes } };
}

function idKeyOf(record: Buffer): Buffer {
  return record.subarray(messageRecord.idHash, messageRecord.idHash + 16);
}

function queuedMessage({ topic, record }: Pick<Copy, 'topic' | 'record'>): QueuedMessage {
  return { topic, queueId: messageView.queueId(record, 0), queueOffset: messageView.queueOffset(record, 0) };
}

function placeOf(copy: Copy): Pick<TraceStep, 'topic' | 'queueId' | 'queueOffset'> {
  const waits = copy.kind === recordKind.delayed || copy.kind === recordKind.half;
  return waits ? { topic: copy.topic, queueId: undefined, queueOffset: undefined } : queuedMessage(copy);
}
