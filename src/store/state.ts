import type { ClassicCommand } from './commands/classic.ts';
import { QueueLocks } from './consumers/queue-locks.ts';
import { batchHeader, recordKind, recordPrefix } from '../commitlog/format/layout.ts';
import { assert } from '../errors/flotilla-error.ts';
import { packRecord } from '../model/message/pack/layout.ts';
import { toIndex, type Index } from '../raft/core/types.ts';
import type { BatchInfo } from '../raft/driver/raft-log.ts';
import { AccessTable } from './settings/access.ts';
import { DeviceTable } from './devices/device-table.ts';
import { applyOffsetsCommand, excludeFromRecovery } from './topics/apply-offsets-command.ts';
import { applyRetentionCommand } from './topics/apply-retention-command.ts';
import { applyTopicCommand } from './topics/apply-topic-command.ts';
import { ArchiveTable } from './archive/archive-table.ts';
import { AuditTable } from './audit/audit-table.ts';
import { beginHistory } from './begin-history.ts';
import { ChangeIdTable } from './change-ids/change-id-table.ts';
import { BrokerGroupTable } from './settings/broker-groups.ts';
import { applyRelocationCommand } from './relocation/apply-relocation-command.ts';
import { RelocationTable } from './relocation/relocation-table.ts';
import { decodeCommand, hasSubject, type Command, type Commands } from './commands/commands.ts';
import type { AdvanceFloorCommand, FloorCommand } from './commands/floor.ts';
import type { FifoLeaseCommand, LeaseCommand, LeasingCommand } from './commands/leases.ts';
import type { OffsetsCommand } from './commands/offsets.ts';
import { applyPendingCommand, endWait } from './delays-and-transactions/apply-pending-command.ts';
import type { RelocationCommand } from './commands/relocations.ts';
import type { SettingsCommand } from './commands/settings.ts';
import type { GroupChange } from './settings/group-settings.ts';
import { GroupTable } from './settings/groups.ts';
import { PrefixQuotaTable } from './settings/prefix-quotas.ts';
import { SharedWindow } from './messages/shared-window.ts';
import { messageType } from '../model/message/fields.ts';
import { OpenTransactions } from './delays-and-transactions/open-transactions.ts';
import { PendingMessages } from './delays-and-transactions/pending-messages.ts';
import type { QueueProgress } from './consumers/progress.ts';
import { EventJournal } from './sessions/event-journal.ts';
import { RetainedTable } from './sessions/retained-table.ts';
import { applySessionCommand } from './sessions/session-state.ts';
import { SessionTable } from './sessions/session-table.ts';
import type { QueueIndex } from './sources.ts';
import { rememberDeletion } from './topics/topic-incarnations.ts';
import type { TopicCommand } from './commands/topics.ts';
import { TopicTable } from './topics/topic-table.ts';
import type { TopicState } from './topics/topics.ts';
import { messageRecord, messageView } from '../model/message/message-record.ts';
import { isOrdered } from '../model/topics.ts';
import { Timeline } from './timeline.ts';
import { OwnerTable } from './owners/owner-table.ts';
import type { OwnerCommand } from './commands/owners.ts';
import { applyRestoreCommand } from './apply-restore-command.ts';
import { DelayedMessages } from './delay-pages/delayed-messages.ts';
import { hasTopic } from '../model/message/record-fields.ts';
import { pageTopic } from '../model/delayed-messages.ts';

/**
 * The replicated state, which is a pure function of the log. The same log entries must produce the same state on every replica,
 * so nothing here may depend on a clock, on random numbers or on the timing of asynchronous operations.
 */
export class ReplicatedState {
  readonly topics = new TopicTable();
  readonly groups = new GroupTable();
  readonly owners = new OwnerTable(this.topics, this.groups);
  readonly archive = new ArchiveTable(this.topics);
  readonly access = new AccessTable();
  readonly devices = new DeviceTable(this.access);
  readonly brokerGroups = new BrokerGroupTable();
  readonly prefixQuotas = new PrefixQuotaTable();
  readonly relocations = new RelocationTable();
  readonly locks = new QueueLocks();
  readonly audit = new AuditTable();
  readonly changeIds = new ChangeIdTable();
  readonly sessions = new SessionTable();
  readonly retained = new RetainedTable();
  readonly clientEvents = new EventJournal();
  readonly ids: SharedWindow;
  /** All delayed messages that have not been delivered yet. */
  readonly delayed: DelayedMessages;
  /** The part of `delayed` that is in memory. */
  readonly delays = new PendingMessages();
  readonly transactions = new OpenTransactions();
  readonly #queues: QueueIndex;
  appliedIndex: Index = toIndex(0);
  /** The newest store timestamp of any applied log entry, in ms since 1970. Only a clock correction lowers it. */
  lastTimestampMs = 0;
  timeline = new Timeline();
  /** The newest lease generation. Every command that grants or changes leases increments this counter. */
  generation = 0;
  /** The most recently committed floor. The local log may still contain segments below this floor. */
  floor: { readonly index: Index; readonly position: number } = { index: toIndex(0), position: 0 };
  /** The parts of the state that have changed since the last checkpoint. */
  dirtyTopics = new Set<TopicState>();
  dirtyProgress = new Set<QueueProgress>();
  readonly dirtyUsers = new Set<string>();
  readonly dirtyGroups = new Set<string>();
  readonly dirtyBrokerGroups = new Set<string>();
  /** The topics that have new messages or have changed. The leader clears this set when it wakes the waiting consumers. */
  readonly touched = new Set<TopicState>();
  /** Tells the leader about each applied command. It must not change the replicated state. */
  onCommand: ((command: Command) => void) | undefined;
  /** Set by `beginCopies` for the rest of its log entry. */
  copiedIdsSinceMs: number | undefined;
  #lastTopic: TopicState | undefined;

  constructor(queues: QueueIndex, dedupWindow: number) {
    this.#queues = queues;
    this.ids = new SharedWindow(dedupWindow);
    this.delayed = new DelayedMessages(this.delays, this.ids);
  }

  /** Whether queue files keep the readable messages below the floor, which is the case from the first `moveFloor` on. */
  get keepsBelowFloor(): boolean {
    return this.topics.keepsBelowFloor;
  }

  /** Applies the next log entry. The caller must apply the entries in order and without gaps. */
  apply(batch: BatchInfo): void {
    assert(batch.index === this.appliedIndex + 1, `apply of ${batch.index} after ${this.appliedIndex}`);
    const { history } = this.topics;
    if (batch.kind === 'data') this.#applyGuarded(batch);
    // A term's or history's first entry precedes the leader's correction, so it must not close the gap that reveals a reversal.
    const gapMs = batch.storeTimestampMs - this.lastTimestampMs;
    const isFromSession = batch.kind === 'data' && history === this.topics.history;
    if (gapMs > 0 && (isFromSession || !this.timeline.isReversal(gapMs))) this.lastTimestampMs += gapMs;
    this.appliedIndex = batch.index;
  }

  #applyGuarded(batch: BatchInfo): void {
    // A snapshot may have begun since the previous entry, so the guard must see the topic again.
    this.#lastTopic = undefined;
    this.topics.guard.isApplying = true;
    this.applyRecords(batch);
    this.topics.guard.isApplying = false;
    this.copiedIdsSinceMs = undefined;
  }

  protected applyRecords(batch: BatchInfo): void {
    const { data, recordCount } = batch;
    let at: number = batchHeader.bytes;
    for (let i = 0; i < recordCount; i++) {
      const bytes = data.readUInt32LE(at + recordPrefix.bytes);
      this.applyRecord(batch, at, bytes);
      at += bytes;
    }
  }

  protected applyRecord(batch: BatchInfo, at: number, bytes: number): void {
    const { data } = batch;
    const kind = data.readUInt8(at + recordPrefix.kind);
    if (kind === recordKind.message) this.#applyMessage(batch, at);
    else if (kind === recordKind.pack) this.#applyPack(batch, at);
    else if (kind === recordKind.delayed) this.#applyDelayed(batch, at, bytes);
    else if (kind === recordKind.half) this.#applyHalf(batch, at, bytes);
    else if (kind === recordKind.command) this.#runCommand(decodeCopy(data, at, bytes), batch, at);
    else assert(false, `batch ${batch.index} holds a record of kind ${kind}`);
  }

  #applyMessage(batch: BatchInfo, at: number): void {
    const { data } = batch;
    const topic = this.#topicAt(data, at);
    const queueId = messageView.queueId(data, at);
    const offset = messageView.queueOffset(data, at);
    this.#checkNext(topic, queueId, offset);
    this.#queues.append(topic.config.name, batch.offset + at, data, at);
    topic.advance(queueId, offset + 1);
    topic.recentlyStored += 1;
    topic.bytes.append(queueId, offset, 1, data.readUInt32LE(at + recordPrefix.bytes));
    if (this.#isOldCopy(topic, data, at)) return;
    this.ids.push(data, at + messageRecord.idHash, queueId, offset);
    // The records of pages have no ids, so they must not fill the reserve.
    if (!topic.isInternal) this.ids.tagMessage(topic.config.name);
    const type = messageView.messageType(data, at);
    // In a hidden copy, a pending message with this id is a later one, because the source has already removed the earlier one.
    if (type === messageType.DELAY && !this.relocations.isHidden(topic.config.name))
      endWait(this.delays, data, at + messageRecord.idHash);
    else if (type === messageType.TRANSACTION)
      endWait(this.transactions.messages, data, at + messageRecord.idHash);
  }

  /** Whether a relocation has copied the message, and its id must not evict another one (S126). Sends may share the log entry. */
  #isOldCopy(topic: TopicState, data: Buffer, at: number): boolean {
    const sinceMs = this.copiedIdsSinceMs;
    if (sinceMs === undefined || messageView.storeTimestampMs(data, at) >= sinceMs) return false;
    return !topic.has(messageView.queueId(data, at)) || this.relocations.isHidden(topic.config.name);
  }

  #checkNext(topic: TopicState, queueId: number, offset: number): void {
    const next = topic.maxOffset(queueId);
    if (next !== offset) assert(false, `I25 ${topic.config.name}/${queueId} got ${offset} after ${next}`);
    if (offset > 0 && offset === topic.baseOffset(queueId))
      this.#queues.skipTo(topic.config.name, queueId, offset);
  }

  /** Applies a pack, whose messages share one dedup key and have consecutive queue offsets. */
  #applyPack(batch: BatchInfo, at: number): void {
    const { data } = batch;
    const topic = this.#topicAt(data, at);
    const queueId = messageView.queueId(data, at);
    const offset = messageView.queueOffset(data, at);
    this.#checkNext(topic, queueId, offset);
    this.#queues.append(topic.config.name, batch.offset + at, data, at);
    const count = data.readUInt32LE(at + packRecord.count);
    topic.advance(queueId, offset + count);
    topic.bytes.append(queueId, offset, count, data.readUInt32LE(at + recordPrefix.bytes));
    topic.recentlyStored += count;
    if (this.#isOldCopy(topic, data, at)) return;
    this.ids.push(data, at + messageRecord.idHash, queueId, offset);
    this.ids.tagMessage(topic.config.name);
  }

  /**
   * Adds a delayed message. If the message is already pending, this record is a copy that retention made before deleting the
   * original's segment, so only the message's position is updated.
   */
  #applyDelayed(batch: BatchInfo, at: number, bytes: number): void {
    const { data, offset } = batch;
    const position = offset + at;
    if (this.delayed.isPagedIn(position)) return;
    const waits = this.delays.find(data, at + messageRecord.idHash);
    // A producer may have reused the id while its page was being loaded.
    if (
      waits >= 0 &&
      !this.delays.isCopy(waits, bytes, messageView.queueOffset(data, at)) &&
      this.topics.get(pageTopic) !== undefined
    )
      return;
    if (waits >= 0) return this.delays.move(waits, position);
    const topic = messageView.topic(data, at);
    assert(this.topics.get(topic) !== undefined, `I25 delayed message of the unknown topic ${topic}`);
    const delay = { topic, dueMs: messageView.queueOffset(data, at), position, bytes };
    this.delays.add(data, at + messageRecord.idHash, delay);
  }

  /**
   * Opens a transaction. If the transaction is already open, this record is a copy that retention made before deleting the
   * original's segment, so only the message's position is updated.
   */
  #applyHalf(batch: BatchInfo, at: number, bytes: number): void {
    const { data, offset } = batch;
    const { messages } = this.transactions;
    const position = offset + at;
    const open = messages.find(data, at + messageRecord.idHash);
    if (open >= 0) return messages.move(open, position);
    const topic = messageView.topic(data, at);
    assert(this.topics.get(topic) !== undefined, `I25 half message of the unknown topic ${topic}`);
    this.transactions.open(data, at + messageRecord.idHash, {
      topic,
      checkMs: messageView.queueOffset(data, at),
      startedMs: messageView.storeTimestampMs(data, at) + this.timeline.offsetMs,
      position,
      bytes,
    });
  }

  /** Whether the record of any delayed or uncommitted message lies below the CommitLog position. */
  hasPendingBelow(position: number): boolean {
    const { delays, transactions } = this;
    return [delays, transactions.messages].some((pending) => pending.below(position, 1).length > 0);
  }

  #topicAt(data: Buffer, at: number): TopicState {
    const last = this.#lastTopic;
    if (last !== undefined && !last.deleted && hasTopic(data, at, last.nameBytes)) {
      this.#touch(last);
      return last;
    }
    const topic = this.topics.get(messageView.topic(data, at));
    assert(topic !== undefined, `I25 message of the unknown topic ${messageView.topic(data, at)}`);
    this.#lastTopic = topic;
    this.#touch(topic);
    return topic;
  }

  #touch(topic: TopicState): void {
    this.dirtyTopics.add(topic);
    this.touched.add(topic);
  }

  #applyRetention(command: FloorCommand): void {
    if (command.kind === 'beginSegment') return;
    if ('position' in command) return this.#advanceFloor(command);
    const topic = applyRetentionCommand(this, command);
    if (topic === undefined) return;
    this.archive.trim(topic);
    this.#touch(topic);
  }

  /**
   * Advances the floor. With `advanceFloor`, old messages become unreadable immediately, even if their segments still exist.
   * All replicas therefore report the same first offset for each queue (C16).
   */
  #advanceFloor({ kind, index, position }: AdvanceFloorCommand): void {
    if (position <= this.floor.position) return;
    // The leader should already have copied every delayed or uncommitted message to a position above the new floor. If any such
    // message is still below the new floor, ignore the command so that the message is not lost.
    if (this.hasPendingBelow(position)) return;
    this.floor = { index: toIndex(index), position };
    if (kind === 'moveFloor') this.topics.keepBelowFloor();
    else this.#queues.advanceFloor(position);
    for (const topic of this.topics.filter(({ growths }) => growths.length > 0))
      if (topic.forgetGrowths(position)) this.dirtyTopics.add(topic);
  }

  #runCommand(command: Command, batch: BatchInfo, at: number): void {
    this.#applyCommand(command, batch, at);
    if ('group' in command && 'queueId' in command) this.topics.updateLeased(command);
    this.onCommand?.(command);
  }

  #applyCommand(command: Command, batch: BatchInfo, at: number): void {
    const nowMs = batch.storeTimestampMs + this.timeline.offsetMs;
    if (hasSubject(command, 'leases')) this.#applyLeasing(command, nowMs);
    else if (hasSubject(command, 'clock')) this.#correctClock(command.offsetMs, batch);
    else if (hasSubject(command, 'audit', 'changeIds')) this.#recordAdminChange(command);
    else if (hasSubject(command, 'recovery')) beginHistory(this, command, nowMs);
    else if (hasSubject(command, 'archive')) this.archive.apply(command);
    else if (hasSubject(command, 'settings')) this.#applySettings(command);
    else if (hasSubject(command, 'floor')) this.#applyRetention(command);
    else if (hasSubject(command, 'pending', 'delayPages')) this.#applyPending(command, batch, at);
    else if (hasSubject(command, 'classic')) this.#applyClassic(command);
    else if (hasSubject(command, 'clientEvents')) this.clientEvents.apply(command, batch);
    else if (hasSubject(command, 'sessions', 'sweeps')) this.#applySessions(command, nowMs);
    else this.#changeTopic(command, batch.offset + at, nowMs);
  }

  #recordAdminChange(command: Commands['audit' | 'changeIds']): void {
    if (hasSubject(command, 'audit')) this.audit.apply(command.record);
    else this.changeIds.apply(command);
  }

  #applyPending(command: Commands['pending' | 'delayPages'], batch: BatchInfo, at: number): void {
    if (hasSubject(command, 'pending')) applyPendingCommand(this, command);
    else this.delayed.apply(command, batch, at);
    if (command.kind === 'carried') this.delayed.forgetPaged(command.idHash);
  }

  #applySessions(command: Commands['sessions' | 'sweeps'], nowMs: number): void {
    if (hasSubject(command, 'sessions')) applySessionCommand(this, command, nowMs);
    else this.sessions.saved.apply(command);
  }

  #correctClock(offsetMs: number, { offset: position, storeTimestampMs: toMs }: BatchInfo): void {
    this.timeline = this.timeline.with({ position, fromMs: this.lastTimestampMs, toMs, offsetMs });
    this.lastTimestampMs = toMs;
  }

  #applySettings(command: SettingsCommand): void {
    if (command.kind === 'changeAccess')
      for (const user of this.access.apply(command.change)) this.dirtyUsers.add(user);
    else if (command.kind === 'changeDevices') this.devices.merge(command.records);
    else if (command.kind === 'changeGroup') this.#changeGroup(command.change);
    else if (command.kind === 'changePrefixQuota') this.prefixQuotas.apply(command.record);
    else for (const name of this.brokerGroups.apply(command.record)) this.dirtyBrokerGroups.add(name);
  }

  #changeTopic(
    command: TopicCommand | OffsetsCommand | OwnerCommand | RelocationCommand | Commands['restores'],
    position: number,
    nowMs: number,
  ): void {
    if (hasSubject(command, 'relocations')) return applyRelocationCommand(this, command, position, nowMs);
    if (hasSubject(command, 'restores')) return applyRestoreCommand(this, command);
    if (hasSubject(command, 'offsets')) return applyOffsetsCommand(this, command);
    if (command.kind === 'setOwner') return this.owners.apply(command);
    if (command.kind === 'deleteTopic') return this.deleteTopic(command.name, nowMs - this.timeline.offsetMs);
    const topic = applyTopicCommand(this, command, position);
    if (topic !== undefined) this.#touch(topic);
  }

  #lease(command: LeaseCommand | FifoLeaseCommand, nowMs: number): void {
    const progress = this.topics.progressFor(command, command.fromNext, this.dirtyTopics);
    this.generation += 1;
    if (progress === undefined) return;
    if (progress.mode !== 'leases' && command.clientId !== '') this.#switchToLeases(command);
    progress.applyLease(command, this.generation, nowMs);
    this.topics.retries.update(progress);
    this.dirtyProgress.add(progress);
  }

  /** Switches idle queues too. Otherwise every new leader would make the gRPC consumers wait for classic ones. */
  #switchToLeases({ topic, group }: LeaseCommand | FifoLeaseCommand): void {
    for (const progress of this.topics.get(topic)?.groups.get(group) ?? []) {
      if (progress === undefined) continue;
      if (progress.mode !== 'leases') excludeFromRecovery(this, progress);
      progress.mode = 'leases';
      this.dirtyProgress.add(progress);
    }
  }

  #applyLeasing(command: LeasingCommand, nowMs: number): void {
    if (command.kind === 'lease' || command.kind === 'leaseFifo') return this.#lease(command, nowMs);
    const topic = this.topics.get(command.topic);
    const progress = topic?.progress(command.group, command.queueId);
    this.generation += 1;
    if (command.kind === 'ackRanges') this.topics.hasLeaseRuns = true;
    if (topic === undefined || progress === undefined) return;
    // Wake waiting consumers, because changing a lease may unblock later messages of the same message group.
    if (isOrdered(topic.config.type) || progress.owners !== undefined) this.touched.add(topic);
    progress.applyChange(command, this.generation);
    this.topics.retries.update(progress);
    this.dirtyProgress.add(progress);
  }

  #applyClassic(command: ClassicCommand): void {
    if (command.kind === 'lock') return this.locks.apply(command);
    const isNew = this.topics.get(command.topic)?.progress(command.group, command.queueId) === undefined;
    if (command.kind === 'setOffset' && command.reason === 'begin' && !isNew) return;
    const progress = this.topics.progressFor(command, command.offset, this.dirtyTopics);
    if (progress === undefined) return;
    if (command.kind === 'reopen') progress.applyReopen(command, (this.generation += 1));
    else progress.applyOffset(command);
    this.topics.retries.update(progress);
    this.dirtyProgress.add(progress);
  }

  #changeGroup(change: GroupChange): void {
    const changed = this.groups.apply(change);
    for (const group of changed) this.dirtyGroups.add(group);
    if (change.kind === 'delete' && changed.includes(change.group))
      for (const progress of this.topics.deleteGroup(change.group)) this.dirtyProgress.add(progress);
  }

  deleteTopic(name: string, deletedMs = 0): void {
    const topic = this.topics.get(name);
    if (topic === undefined) return;
    for (const progress of this.topics.delete(name)) this.dirtyProgress.add(progress);
    topic.deletedMs = deletedMs;
    rememberDeletion(this.ids, name);
    this.delayed.removeTopic(name);
    this.transactions.messages.removeTopic(name);
    this.sessions.removeTopic(name);
    this.retained.removeTopic(name);
    this.relocations.remove(name);
    this.archive.queueRows.removeTopic(name);
    this.#touch(topic);
  }
}

/** Decodes a command from a copy, because the state may retain its fields after the entry's slab is reused (S71). */
function decodeCopy(data: Buffer, at: number, bytes: number): Command {
  return decodeCommand(Buffer.from(data.subarray(at, at + bytes)), 0);
}
