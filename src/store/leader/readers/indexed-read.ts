import { recordKind, recordPrefix } from '../../../commitlog/format/layout.ts';
import { MqttFilter } from '../../../model/filter/mqtt-filter.ts';
import { messageView } from '../../../model/message/message-record.ts';
import { isPack } from '../../../model/message/pack/layout.ts';
import { cutPack } from '../../../model/message/pack/pack-reader.ts';
import { readMqttMessages } from '../../../model/mqtt/records.ts';
import type { BatchInfo } from '../../../raft/driver/raft-log.ts';
import { hashesOfFilters } from '../../search/key-levels.ts';
import type { SearchedStore } from '../../search/search.ts';
import { messagesIn } from '../../messages/runs.ts';
import { minOffset } from '../../sources.ts';
import type { ReadTarget } from './read-scan.ts';
import { Allowance } from '../../queues/allowance.ts';
import { hasRecipient } from '../../../model/message/recipient.ts';
import { Meter } from '../../../model/filter/meter.ts';
import { defaultFilterTurnUnits } from '../../../model/filter/filter-scheduler.ts';

/** A scan reads a shorter backlog in one pass, which is cheaper than a lookup. */
const backlogMin = 1024;
const hashesMax = 1024;
/** How long one read looks for messages before it responds with its progress. */
const lookupMs = 500;

type Store = Pick<SearchedStore, 'state' | 'queues' | 'finder' | 'history' | 'nowMs'>;

/** Collects the messages that match MQTT topic filters through the message index, instead of reading every message. */
export class IndexedRead {
  readonly records: Buffer[] = [];
  readonly #target: ReadTarget;
  readonly #filter: MqttFilter;
  readonly #hashes: readonly number[];
  readonly #allowance: Allowance;
  /** Messages that are applied during the read are left to the next read. */
  readonly #end: number;
  readonly #meter = new Meter();
  #next: number;

  /** Returns undefined if the index cannot serve the read, or would not be faster. */
  static of(target: ReadTarget): IndexedRead | undefined {
    const { topic, filter, next } = target;
    const { name, index, type, queues } = topic.config;
    if (!(filter instanceof MqttFilter) || index !== 'levels' || type !== 'NORMAL' || queues !== 1)
      return undefined;
    const from = next.get(topic.firstQueue);
    if (from === undefined || topic.maxOffset(topic.firstQueue) - from < backlogMin) return undefined;
    const hashes = hashesOfFilters(name, filter.filters);
    return hashes === undefined || hashes.length > hashesMax
      ? undefined
      : new IndexedRead(target, filter, hashes);
  }

  private constructor(target: ReadTarget, filter: MqttFilter, hashes: readonly number[]) {
    const { topic, next, request } = target;
    this.#target = target;
    this.#filter = filter;
    this.#hashes = hashes;
    this.#allowance = new Allowance({ batchSize: request.maxMessages, runBytes: request.maxBytes }, Infinity);
    this.#end = topic.maxOffset(topic.firstQueue);
    this.#next = next.get(topic.firstQueue) ?? 0;
  }

  /** Advances the target's offset. Returns false, and changes nothing, if the caller must scan the queue instead. */
  async run({ state, queues, finder, history, nowMs }: Store): Promise<boolean> {
    const { topic, next } = this.#target;
    const { firstQueue, config } = topic;
    const from = this.#next;
    const isDeleted = (): boolean => topic.deleted || minOffset(topic, queues, firstQueue) > from;
    if (isDeleted() || queues.evictedTo(config.name, firstQueue, from) > from) return false;
    const units = await queues.read(config.name, firstQueue, from, 1);
    // The message index ends at the floor, which may also move during the lookup.
    const isIndexed = (): boolean => units.count > 0 && units.recordOffset(0) >= state.floor.position;
    if (!isIndexed()) return false;
    const deadlineMs = nowMs() + lookupMs;
    const mustStop = (): boolean => this.#next > from && nowMs() >= deadlineMs;
    const stoppedAt = await finder.visit(
      { topic: config.name, hashes: this.#hashes },
      { from: units.recordOffset(0), until: await history.end(), mustStop },
      (entry, at) => this.#visit(entry, at) && !mustStop(),
    );
    if (stoppedAt === undefined) this.#next = this.#end;
    if (isDeleted() || !isIndexed() || this.#next === from) return false;
    next.set(firstQueue, this.#next);
    return true;
  }

  #isInQueue(data: Buffer, at: number): boolean {
    const { config, firstQueue } = this.#target.topic;
    const kind = data[at + recordPrefix.kind];
    if (kind !== recordKind.message && kind !== recordKind.pack) return false;
    return messageView.topic(data, at) === config.name && messageView.queueId(data, at) === firstQueue;
  }

  /** Takes the matching messages of one record. Returns whether the read continues. */
  #visit({ data }: BatchInfo, at: number): boolean {
    if (!this.#isInQueue(data, at)) return true;
    const record = data.subarray(at, at + messageView.bytes(data, at));
    const first = messageView.queueOffset(record, 0);
    if (first >= this.#end) return true;
    for (const { name, offset } of hasRecipient(record) ? [] : readMqttMessages(record)) {
      if (offset < this.#next) continue;
      if (this.#meter.spent >= defaultFilterTurnUnits) {
        this.#next = offset;
        return false;
      }
      if (!this.#filter.matchesName(name, this.#meter)) continue;
      const own = isPack(record) ? cutPack(record, offset - first, 1) : record;
      if (this.#allowance.isSpent || !this.#allowance.admits(own.length)) return false;
      // Copy the record, so that a response does not keep a whole disk read in memory.
      this.records.push(own === record ? Buffer.from(own) : own);
      this.#allowance.take(own.length);
      this.#next = offset + 1;
    }
    this.#next = Math.max(this.#next, first + messagesIn(record));
    return true;
  }
}
