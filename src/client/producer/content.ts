import { randomBytes, randomInt } from 'node:crypto';
import { assert } from '../../errors/flotilla-error.ts';
import { sliceCount, sliceOfId } from '../../model/placement.ts';
import { packLimits, packRecord, producerBytes } from '../../model/message/pack/layout.ts';
import { cutPack, packedMessageId } from '../../model/message/pack/pack-reader.ts';
import { PackWriter } from '../../model/message/pack/pack-writer.ts';
import { sliceOfRecord } from '../../model/message/pack/slice.ts';
import { encodeMessage, messagesOfPack, type OutgoingMessage } from '../../model/message/encode-message.ts';
import type { MessageType } from '../../model/message/fields.ts';
import type { FrameBytes } from '../wire/produce/produce-connection.ts';

/**
 * The encoded messages of one frame (produce request). The caller must not add messages after it has called `cut` or read the
 * encoded bytes.
 */
export interface Content extends FrameBytes {
  readonly count: number;
  /** The approximate size of the messages in bytes. */
  readonly size: number;
  /** True if the size or count limit is reached, so that further messages must go into a new produce request. */
  readonly isFull: boolean;
  /**
   * Whether the leader deduplicates these messages by their individual ids. False for a pack, because the leader deduplicates a
   * pack only as a whole.
   */
  readonly knowsIds: boolean;
  add(message: OutgoingMessage): void;
  /** Adds a message that has only a body. Returns the added bytes, or 0 if the body does not fit. */
  addBody?(body: OutgoingMessage['body']): number;
  messageId(index: number): string;
  messageGroup(index: number): string | undefined;
  /** Returns a new `Content` with `count` of the messages, starting at index `first`. The messages keep their ids. */
  cut(first: number, count: number): Content;
}

/** NORMAL messages that are sent as a pack (a producer batch), which is the cheapest encoding. */
export class PackContent implements Content {
  readonly knowsIds = false;
  readonly type = 'NORMAL';
  readonly mayBeDuplicate = false;
  readonly isNonAtomic = false;
  readonly topic: string;
  readonly #chooseSlice: (() => number) | undefined;
  #writer: PackWriter | undefined;
  #pack: Buffer | undefined;

  /**
   * @param start a writer to which messages will be added, or the bytes of a finished pack
   * @param chooseSlice returns the slice (hash slot) for the pack; called when the pack is finished
   */
  constructor(topic: string, start: PackWriter | Buffer, chooseSlice?: () => number) {
    this.topic = topic;
    this.#chooseSlice = chooseSlice;
    if (start instanceof PackWriter) this.#writer = start;
    else this.#pack = start;
  }

  get count(): number {
    return this.#writer?.count ?? this.pack.readUInt32LE(packRecord.count);
  }

  get size(): number {
    return this.#writer?.bytes ?? this.pack.length;
  }

  get isFull(): boolean {
    return this.#writer?.full ?? true;
  }

  get pack(): Buffer {
    if (this.#writer !== undefined) this.#pack = this.#writer.finish(this.#chooseSlice?.());
    this.#writer = undefined;
    assert(this.#pack !== undefined, 'a pack is being written, or it is written');
    return this.#pack;
  }

  singles(): readonly Buffer[] {
    return messagesOfPack(this.pack, this.topic);
  }

  slice(): number {
    return sliceOfRecord(this.pack);
  }

  add(message: OutgoingMessage): void {
    assert(this.#writer !== undefined, 'a written pack takes no message');
    this.#writer.append(message);
  }

  addBody(body: OutgoingMessage['body']): number {
    const writer = this.#writer;
    if (writer === undefined || writer.full || body.length >= packLimits.fullBytes) return 0;
    const before = writer.bytes;
    writer.append({ body });
    return writer.bytes - before;
  }

  messageId(index: number): string {
    return packedMessageId(this.pack, index);
  }

  messageGroup(): undefined {
    return undefined;
  }

  cut(first: number, count: number): PackContent {
    return new PackContent(this.topic, cutPack(this.pack, first, count));
  }
}

/**
 * Each pack's slice (hash slot) is the previous pack's slice plus this step, modulo the number of slices. Broker groups own
 * contiguous ranges of slices, so a large step is needed to alternate between them. The value 49 spreads even a few packs evenly
 * across 2 to 12 broker groups. It is also coprime to the number of slices, so every slice is used.
 */
const sliceStep = 49;

/** Reports how many broker group leaders are known to store a topic's messages, and how busy each leader is. */
export interface SliceLeaders {
  count(): number;
  /** Returns the number of produce requests in flight to the leader of the broker group that owns this slice (hash slot). */
  waitingAt(slice: number): number;
}
const oneLeader: SliceLeaders = { count: () => 1, waitingAt: () => 0 };

/** Creates the successive packs (producer batches) for one topic. Message ids are numbered consecutively across the packs. */
export class PackSeries {
  readonly #topic: string;
  readonly #leaders: SliceLeaders;
  readonly #producer = randomBytes(producerBytes);
  #firstNumber = 0;
  #slice = randomInt(sliceCount);
  #last: PackContent | undefined;

  constructor(topic: string, leaders = oneLeader) {
    this.#topic = topic;
    this.#leaders = leaders;
  }

  next(): PackContent {
    const last = this.#last;
    // Size the buffer from the previous pack, because consecutive packs often have similar sizes.
    const bytes = Math.min(packLimits.fullBytes * 1.25, (last?.size ?? 0) * 1.25 + 1024);
    this.#firstNumber = (this.#firstNumber + (last?.count ?? 0)) >>> 0;
    const head = { topic: this.#topic, producer: this.#producer, firstNumber: this.#firstNumber };
    const writer = new PackWriter({ bornMs: Date.now(), ...head }, bytes);
    this.#last = new PackContent(this.#topic, writer, this.#chooseSlice);
    return this.#last;
  }

  /**
   * Chooses the slice (hash slot) for the next pack, and with it the broker group that stores the pack. The function compares a
   * few candidate slices, and picks the slice whose leader has the fewest produce requests in flight. With plain round-robin, the
   * slowest leader would limit the whole topic's throughput.
   */
  readonly #chooseSlice = (): number => {
    const choices = this.#leaders.count() === 1 ? 1 : 2 * this.#leaders.count();
    let least = Number.POSITIVE_INFINITY;
    let chosen = 0;
    for (let i = 1; i <= choices && least > 0; i += 1) {
      const slice = (this.#slice + i * sliceStep) % sliceCount;
      const waiting = this.#leaders.waitingAt(slice);
      if (waiting < least) [least, chosen] = [waiting, slice];
    }
    this.#slice = chosen;
    return chosen;
  };
}

const singlesMax = { messages: 1024, bytes: 1 << 20 } as const;

/**
 * Messages that are encoded individually instead of as a pack, for example because they have their own id, a message group, a
 * delivery time or a priority.
 */
export class SingleContent implements Content {
  readonly knowsIds = true;
  readonly pack = undefined;
  readonly topic: string;
  readonly type: MessageType;
  mayBeDuplicate = false;
  readonly isNonAtomic: boolean;
  readonly #messages: Buffer[] = [];
  readonly #ids: string[] = [];
  readonly #groups: (string | undefined)[] = [];
  #size = 0;

  constructor(topic: string, { type, isNonAtomic }: Pick<FrameBytes, 'type' | 'isNonAtomic'>) {
    this.topic = topic;
    this.type = type;
    this.isNonAtomic = isNonAtomic;
  }

  get count(): number {
    return this.#messages.length;
  }

  get size(): number {
    return this.#size;
  }

  get isFull(): boolean {
    return this.count >= singlesMax.messages || this.#size >= singlesMax.bytes;
  }

  singles(): readonly Buffer[] {
    return this.#messages;
  }

  /**
   * Returns the slice (hash slot) that routes these messages, derived from the id of the first message. Returns 0 for FIFO
   * messages.
   */
  slice(): number {
    return this.messageGroup(0) === undefined ? sliceOfId(this.topic, this.messageId(0)) : 0;
  }

  add(message: OutgoingMessage): void {
    this.#push(encodeMessage(message), message.id ?? '', message.messageGroup);
    this.mayBeDuplicate ||= message.mayBeDuplicate === true;
  }

  messageId(index: number): string {
    return this.#ids[index] ?? '';
  }

  messageGroup(index: number): string | undefined {
    return this.#groups[index];
  }

  cut(first: number, count: number): SingleContent {
    const part = new SingleContent(this.topic, this);
    part.mayBeDuplicate = this.mayBeDuplicate;
    for (const [at, message] of this.#messages.slice(first, first + count).entries())
      part.#push(message, this.messageId(first + at), this.messageGroup(first + at));
    return part;
  }

  #push(message: Buffer, id: string, messageGroup: string | undefined): void {
    this.#messages.push(message);
    this.#ids.push(id);
    this.#groups.push(messageGroup);
    this.#size += message.length;
  }
}
