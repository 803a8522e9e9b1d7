import { Writer, type Reader } from '../../bytes/bytes.ts';
import { assert } from '../../errors/flotilla-error.ts';
import { versionOf } from '../../model/placement.ts';
import type { TopicChange, TopicConfig, TopicIndex } from '../../model/topics.ts';
import { groupOfDeadLetters } from '../../model/resource-key.ts';
import type { QueueEnd, TakenQueue } from '../codecs/queue-ends.ts';
import type { QueueRef } from '../commands/leases.ts';
import { QueueProgress } from '../consumers/progress.ts';
import { StartOffsets } from './start-offsets.ts';
import { TopicState } from './topics.ts';
import { groupRows } from '../../model/quotas.ts';
import { TopicGuard } from './topic-groups.ts';
import { GroupTopics } from './group-topics.ts';
import { RetryLedger } from '../consumers/retry-ledger.ts';

/** Identifies the log's history since its latest restore or forced recovery. */
interface HistoryStart {
  readonly id: number;
  readonly beganMs: number;
}

type TopicTest = (config: TopicConfig) => boolean;

/** The flag bits of the table's own fields. */
const tableFlag = { keepsBelowFloor: 1, history: 2, leaseRuns: 4 } as const;

/** All topics, and the consumer groups' progress on them. */
export class TopicTable {
  readonly guard = new TopicGuard();
  readonly #all = new Map<string, TopicState>();
  readonly #live = new Map<string, TopicConfig>();
  readonly #leased = new Set<QueueProgress>();
  readonly #groups = new GroupTopics();
  readonly retries = new RetryLedger();
  /** The queues of all live topics, the pairs of a consumer group and a topic, and the queues on which those have progress. */
  readonly counts = { queues: 0, groups: 0, groupQueues: 0 };
  /** Called when a consumer group has lost its progress on a topic, or with the group '' when the topic was deleted. */
  onRemoved: (topic: string, group: string) => void = () => undefined;
  /** Like `onRemoved`, for state that is not replicated. The topic is '' for a deleted consumer group that had no progress. */
  onDeleted: (topic: string, group: string) => void = () => undefined;
  /** Each listener is called when a topic is created, changed or deleted, and when a relocated topic becomes visible. */
  readonly changeListeners = new Set<(topic: string) => void>();
  readonly #subsets = new Map<TopicTest, Map<string, TopicState>>();
  readonly #indexSettings = new Map<string, TopicIndex>();
  /** Increases whenever a topic is created, changed or deleted. */
  version = 0;
  /** The history to which the topics' offsets belong. Undefined until the first `beginHistory`. */
  history: HistoryStart | undefined;
  /** Whether checkpoints store equal leases as runs. The first `ackRanges` sets it, because that command proves data format 7. */
  hasLeaseRuns = false;
  #keepsBelowFloor = false;
  readonly #starts = new StartOffsets();

  /** How much of `limits.consumerGroups` is taken. It is not replicated. */
  get groupRows(): number {
    return this.#groups.rows;
  }

  get keepsBelowFloor(): boolean {
    return this.#keepsBelowFloor;
  }

  /** From now on, only the first offsets determine which messages are readable. */
  keepBelowFloor(): void {
    this.#keepsBelowFloor = true;
    for (const topic of this.#all.values()) topic.keepsBelowFloor = true;
  }

  /** The configurations of the topics that are neither deleted nor internal. */
  get live(): ReadonlyMap<string, TopicConfig> {
    return this.#live;
  }
  /** The index settings other than `on`, by topic. */
  get indexSettings(): ReadonlyMap<string, TopicIndex> {
    return this.#indexSettings;
  }

  /**
   * Returns the live topics whose configuration passes `test`. Only the first call visits all topics, because the table keeps the
   * result up to date. `test` identifies that result, so it must be a pure function that is declared at module level.
   */
  where(test: TopicTest): IterableIterator<TopicState> {
    let subset = this.#subsets.get(test);
    if (subset === undefined) {
      subset = new Map();
      for (const [name, topic] of this.#all)
        if (!topic.deleted && test(topic.config)) subset.set(name, topic);
      this.#subsets.set(test, subset);
    }
    return subset.values();
  }

  /** Updates what is derived from the topic's configuration, and notifies the listeners. */
  onChanged(name: string): void {
    const topic = this.get(name);
    for (const [test, subset] of this.#subsets)
      if (topic !== undefined && test(topic.config)) subset.set(name, topic);
      else subset.delete(name);
    const index = topic?.config.index ?? 'on';
    if (index === 'on') this.#indexSettings.delete(name);
    else this.#indexSettings.set(name, index);
    for (const listener of this.changeListeners) listener(name);
  }

  /** Returns all topics, including deleted ones, which are kept as tombstones. */
  all(): IterableIterator<TopicState> {
    return (this.guard.isApplying ? this.filter(() => true) : this.#all).values();
  }

  /** Returns the topics and tombstones that match. Commands prefer it to `all`, which makes a running snapshot copy every topic. */
  filter(matches: (topic: TopicState) => boolean): readonly TopicState[] {
    return this.#guarded([...this.#all.values()].filter(matches));
  }

  /** The topics and tombstones by name. The caller must not change them. */
  get unguarded(): ReadonlyMap<string, TopicState> {
    return this.#all;
  }

  #guarded(topics: readonly TopicState[]): readonly TopicState[] {
    if (this.guard.isApplying) for (const { config } of topics) this.guard.topics.beforeChange(config.name);
    return topics;
  }

  get(name: string): TopicState | undefined {
    const topic = this.stored(name);
    return topic?.deleted === false ? topic : undefined;
  }

  /** Whether the topic was deleted and has not been recreated. Returns false for a topic that never existed. */
  isDeleted(name: string): boolean {
    return this.deletedConfig(name) !== undefined;
  }

  /** Returns the configuration that a deleted topic had when it was deleted. */
  deletedConfig(name: string): TopicConfig | undefined {
    const topic = this.stored(name);
    return topic?.deleted === true ? topic.config : undefined;
  }

  /** The progress of the queues that have leases or deferred ranges. */
  get leased(): ReadonlySet<QueueProgress> {
    return this.#leased;
  }

  /** Must be called after each command that may have changed a queue's leases. */
  updateLeased({ topic, group, queueId }: QueueRef): void {
    const progress = this.get(topic)?.progress(group, queueId);
    if (progress === undefined) return;
    if (!progress.isSettled) this.#leased.add(progress);
    else this.#leased.delete(progress);
  }

  /** Returns the consumer groups that have progress on any topic. */
  consumers(): IterableIterator<string> {
    return this.#groups.groups();
  }

  isConsumer(group: string): boolean {
    return this.#groups.has(group);
  }

  topicsOf(group: string): readonly TopicState[] {
    return this.#guarded(this.#groups.topicsOf(group));
  }

  /**
   * Adds the topic unless it exists, and returns its state in either case.
   * @param part this broker group's index in the placement, if the topic spans several broker groups
   */
  create(config: TopicConfig, part = 0): TopicState {
    const known = this.stored(config.name);
    if (known?.deleted === false) return known;
    if (known !== undefined) known.recreate(config, part);
    const topic = known ?? new TopicState(config, { part, start: this.#starts.of(config.name) });
    this.restore(topic);
    this.version += 1;
    return topic;
  }

  /**
   * Creates the topic, or updates it to a newer placement.
   * @param part this broker group's index in the placement
   */
  place(config: TopicConfig, part: number): TopicState {
    const known = this.get(config.name);
    const { queues } = known?.config ?? config;
    const topic = known ?? this.create(config, part);
    if (known === undefined || topic.place(config)) {
      topic.expectQueues(queues);
      this.#setLive(topic);
      this.version += 1;
    }
    return topic;
  }

  /**
   * Makes FIFO queues accept messages after they have moved here from other broker groups.
   * @param version the version of the placement that moved the queues
   */
  takeQueues(name: string, version: number, queues: readonly TakenQueue[]): TopicState | undefined {
    const topic = this.get(name);
    if (topic === undefined || versionOf(topic.config) !== version) return undefined;
    for (const queue of queues) topic.barriers.take(queue, topic.maxOffset(queue.queueId));
    return topic;
  }

  /** Raises the first offset of an unused queue. Consumer groups must not stay below it, so their progress is moved and returned. */
  beginQueue({ name, queue, offset }: { name: string; queue: number; offset: number }): QueueProgress[] {
    const topic = this.get(name);
    if (topic?.begin(topic.firstQueue + queue, offset) !== true) return [];
    const moved = [...topic.groups.values()].flatMap((byQueue) => byQueue[queue] ?? []);
    for (const progress of moved) progress.next = offset;
    return moved;
  }

  openGates(name: string, ends: readonly QueueEnd[]): TopicState | undefined {
    const topic = this.get(name);
    for (const end of ends) topic?.barriers.open(end);
    return topic;
  }

  /**
   * Records how much of the 60-second cooldown after a slice move has elapsed. Has no effect if `version` is not the topic's
   * current placement version.
   */
  advanceCooldown(name: string, version: number, elapsedMs: number): TopicState | undefined {
    const topic = this.get(name);
    if (topic === undefined || versionOf(topic.config) !== version) return undefined;
    topic.cooldownElapsedMs = Math.max(topic.cooldownElapsedMs, elapsedMs);
    return topic;
  }

  /**
   * Changes a topic's settings. Returns undefined if the topic does not exist.
   * @param position the command's position in the CommitLog
   */
  change(change: TopicChange, position: number): TopicState | undefined {
    const topic = this.get(change.name);
    if (topic === undefined) return undefined;
    topic.change(change, position);
    this.#setLive(topic);
    this.version += 1;
    return topic;
  }

  /** Deletes the topic and all progress on it, and returns the removed progress. */
  delete(name: string): QueueProgress[] {
    const topic = this.get(name);
    if (topic === undefined) return [];
    const removed = [...topic.groups.values()].flat().filter((progress) => progress !== undefined);
    for (const group of topic.groups.keys()) this.#forgetGroup(group, topic);
    topic.deleted = true;
    topic.restore = undefined;
    topic.growths = [];
    topic.barriers.clear();
    this.counts.queues -= this.#live.get(name)?.queues ?? 0;
    this.#live.delete(name);
    this.onChanged(name);
    this.onRemoved(name, '');
    this.onDeleted(name, '');
    this.version += 1;
    return removed;
  }

  /**
   * Removes a consumer group's progress on all topics except its own dead-letter topic. Progress on the dead-letter topic records
   * which dead letters were redriven, so keeping it prevents a second redrive.
   */
  deleteGroup(group: string): QueueProgress[] {
    const removed: QueueProgress[] = [];
    for (const topic of this.topicsOf(group)) {
      this.onDeleted(topic.config.name, group);
      if (groupOfDeadLetters(topic.config.name) === group) continue;
      removed.push(...(topic.groups.get(group) ?? []).filter((progress) => progress !== undefined));
      this.#forgetGroup(group, topic);
    }
    if (removed.length === 0) this.onDeleted('', group);
    return removed;
  }

  deleteOffsets(topic: TopicState, group: string): void {
    this.#forgetGroup(group, topic);
    this.onDeleted(topic.config.name, group);
  }

  /**
   * Returns a consumer group's progress on a queue. If there is none, creates progress that starts at the offset `next`. A
   * consumer group is therefore created implicitly by its first lease command.
   * @param changed receives the topic if its implicit group becomes an ordinary one
   */
  progressFor(ref: QueueRef, next: number, changed?: Set<TopicState>): QueueProgress | undefined {
    const topic = this.get(ref.topic);
    if (topic === undefined) return undefined;
    if (topic.implicitGroup === ref.group) {
      topic.implicitGroup = undefined;
      changed?.add(topic);
    }
    const known = topic.progress(ref.group, ref.queueId);
    if (known !== undefined) return known;
    // Share the names, because each command has its own copies of them.
    const { group } = topic.groups.unguarded.get(ref.group)?.at(-1)?.ref ?? ref;
    const progress = new QueueProgress({ group, topic: topic.config.name, queueId: ref.queueId }, next);
    this.#addProgress(topic, progress);
    return progress;
  }

  /** Removes and returns the progress of the topic's implicit group. */
  removeImplicitGroup(topic: TopicState): QueueProgress[] {
    const group = topic.implicitGroup;
    if (group === undefined) return [];
    const removed = (topic.groups.get(group) ?? []).filter((progress) => progress !== undefined);
    topic.implicitGroup = undefined;
    this.#forgetGroup(group, topic);
    return removed;
  }

  /** Returns a topic or its tombstone. */
  stored(name: string): TopicState | undefined {
    if (this.guard.isApplying) this.guard.topics.beforeChange(name);
    return this.#all.get(name);
  }

  /** Returns an offset from which no topic of this name has used the queue with this id, which must be below 1024. */
  unusedFrom(name: string, queueId: number): number {
    const topic = this.stored(name);
    if (topic === undefined) return this.#starts.of(name);
    return topic.firstQueue === 0 ? (topic.ends[queueId] ?? topic.startOffset) : topic.highestEnd;
  }

  /** Removes and returns the tombstone of a deleted topic. */
  forget(name: string): TopicState | undefined {
    const topic = this.stored(name);
    if (topic?.deleted !== true) return undefined;
    this.#starts.raise(name, topic.highestEnd);
    this.#all.delete(name);
    return topic;
  }

  /** Encodes the table's own fields. The result is empty until a command of data format 7 has changed them. */
  encodeRetention(): Buffer {
    const { history } = this;
    const flags =
      (this.#keepsBelowFloor ? tableFlag.keepsBelowFloor : 0) +
      (history === undefined ? 0 : tableFlag.history) +
      (this.hasLeaseRuns ? tableFlag.leaseRuns : 0);
    if (flags === 0 && this.#starts.size === 0) return Buffer.alloc(0);
    const writer = new Writer().u8(flags);
    if (history !== undefined) writer.varint(history.id).varint(history.beganMs);
    return this.#starts.write(writer).finish();
  }

  readRetention(reader: Reader): void {
    const flags = reader.u8();
    if ((flags & tableFlag.keepsBelowFloor) !== 0) this.keepBelowFloor();
    if ((flags & tableFlag.history) !== 0) this.history = { id: reader.varint(), beganMs: reader.varint() };
    this.hasLeaseRuns = (flags & tableFlag.leaseRuns) !== 0;
    this.#starts.read(reader);
  }

  restore(topic: TopicState): void {
    topic.keepsBelowFloor = this.#keepsBelowFloor;
    topic.groups.guard = this.guard;
    this.#all.set(topic.config.name, topic);
    if (!topic.deleted) this.#setLive(topic);
  }

  restoreProgress(progress: QueueProgress): void {
    const topic = this.get(progress.ref.topic);
    assert(topic !== undefined, `progress of the unknown topic ${progress.ref.topic}`);
    const replaced = topic.progress(progress.ref.group, progress.ref.queueId);
    if (replaced !== undefined) this.#forgetLeases(replaced);
    if (!progress.isSettled) this.#leased.add(progress);
    this.retries.update(progress);
    this.#addProgress(topic, progress);
  }

  /** Appends captured rows to the parked leases of a restored progress. */
  restoreParked({ topic, group, queueId }: QueueRef, rows: Buffer): void {
    const progress = this.get(topic)?.progress(group, queueId);
    assert(progress !== undefined, `retries of the unknown consumer group ${group} on ${topic}/${queueId}`);
    progress.restoreParked(rows);
    this.#leased.add(progress);
    this.retries.update(progress);
  }

  #setLive({ routed, isInternal }: TopicState): void {
    if (isInternal) return;
    this.counts.queues += routed.queues - (this.#live.get(routed.name)?.queues ?? 0);
    this.#live.set(routed.name, routed);
    this.onChanged(routed.name);
  }

  #addProgress(topic: TopicState, progress: QueueProgress): void {
    const { group, queueId } = progress.ref;
    const known = topic.groups.unguarded.get(group);
    if (known === undefined) this.counts.groups += 1;
    if (known?.[queueId - topic.firstQueue] === undefined) this.counts.groupQueues += 1;
    topic.groups.put(group, queueId - topic.firstQueue, progress);
    this.#groups.set(group, topic, groupRows(topic.config, group));
  }

  #forgetLeases(progress: QueueProgress): void {
    this.#leased.delete(progress);
    this.retries.remove(progress);
  }

  #forgetGroup(group: string, topic: TopicState): void {
    const removed = (topic.groups.get(group) ?? []).filter((progress) => progress !== undefined);
    for (const progress of removed) this.#forgetLeases(progress);
    if (topic.groups.has(group)) this.counts.groups -= 1;
    this.counts.groupQueues -= removed.length;
    topic.groups.delete(group);
    this.onRemoved(topic.config.name, group);
    this.#groups.delete(group, topic);
  }
}
