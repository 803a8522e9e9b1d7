import { refused, type Outcome } from '../../../errors/outcome.ts';
import { dataFormats } from '../../../model/data-formats.ts';
import { holderText, releaseAdvice, type DiskBudget } from '../../../model/disk-usage.ts';
import { bytes } from '../../../model/util/figures.ts';
import { groupOfDeadLetters } from '../../../model/resource-key.ts';
import { Counts } from '../../quota.ts';
import { maySpend } from '../../share.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { LeaderContext } from '../context.ts';
import { Holdings } from './holdings.ts';
import { mayNameReaders } from './reader-backlogs.ts';
import type { DiskLoad } from '../host.ts';

/** When a topic exceeds its allowance, its sends first wait this long, so that a running consumer can catch up. */
const graceMs = 800;
/** Sends stop waiting for a cleanup that has neither moved the floor nor freed space for this long. */
const cleanupWaitMs = 5000;
/** Retention keeps at most this fraction of the room for topics without a consumer. */
const unreadShare = 1 / 10;
/** While cleanup is behind, each of its steps admits sends up to this fraction of the unused room. */
const admittedShare = 1 / 64;

/** A wait for cleanup to move the floor or free space. */
interface CleanupWait {
  readonly sinceMs: number;
  readonly floor: number;
  /** The size of the log and the queue files at the latest check. */
  storedBytes: number;
  /** The bytes that all topics together may send meanwhile. */
  readonly budgetBytes: number;
  readonly sentBytes: Counts;
}

/**
 * Returns how much one topic may hold while all topics together hold `heldBytes`. The allowance shrinks as the reserve between the
 * cleanup limit and the soft limit fills, so the largest topics are refused first. Most of the reserve's first half remains after the
 * largest topic is refused, because a consumed topic holds all its traffic while one message awaits redelivery. Small topics may use
 * a little more, and the rest remains for the log.
 */
export function allowanceOf({ roomBytes, cleanupBytes }: DiskBudget, heldBytes: number): number {
  if (heldBytes < cleanupBytes) return Infinity;
  const left = (share: number): number => cleanupBytes + (roomBytes - cleanupBytes) * share - heldBytes;
  return Math.max(4 * left(1 / 2), left(9 / 16) / 4, roomBytes / 1024);
}

/** Keeps the disk below its soft limit. It refuses the topics that hold the most, and slows sends that outrun cleanup (S38). */
export class Isolation {
  readonly holdings: Holdings;
  readonly #context: LeaderContext;
  /** When each topic's latest grace period began, and the value of `TopicBytes.appended` at that time. */
  readonly #graces = new WeakMap<TopicState, { readonly sinceMs: number; readonly appended: number }>();
  #waiting: CleanupWait | undefined;
  /** The topics whose dead letters take more than half of the space for backlogs. */
  #flooded: readonly TopicState[] = [];

  constructor(context: LeaderContext) {
    this.#context = context;
    this.holdings = new Holdings(context);
  }

  wake(topic: TopicState): void {
    this.holdings.grow(topic);
  }

  tick(): void {
    this.#flooded = this.holdings.deadLetterTopicsAbove(this.#disk.cleanupBytes / 2);
  }

  /**
   * Returns undefined if the topic may store messages now.
   * @param queuedBytes the size of the topic's sends that have been admitted but not applied
   * @param sendBytes the size of the new messages. If it is omitted, they always wait for a cleanup that is behind.
   */
  check(topic: TopicState, queuedBytes: number, sendBytes = Infinity): Outcome<never> | 'wait' | undefined {
    const culprit = this.culpritFor(topic, queuedBytes);
    if (culprit === undefined) return this.#outrunsCleanup(topic, sendBytes) ? 'wait' : undefined;
    const { bytes: held, holder } = this.holdings.recent(culprit);
    if (holder === undefined || this.#isInGrace(culprit)) return 'wait';
    if (!mayNameReaders(this.#context))
      return refused(
        'DISK_FULL',
        `the disk is filling up, and topic ${topic.config.name} or its dead letters hold ${bytes(held)}; ask an administrator to run \`flotilla cluster health\``,
      );
    const { name } = culprit.config;
    return refused(
      'DISK_FULL',
      `the disk is filling up, and topic ${name} holds ${bytes(held)} for ${holderText(holder)}; ${releaseAdvice(name, holder)}`,
    );
  }

  /** Whether the disk has so much room that `check` would admit any sends of this total size. */
  hasRoomFor(sendBytes: number): boolean {
    const expectedBytes = this.#disk.dataBytes() + this.#context.workQueue.pendingBytes + sendBytes;
    return allowanceOf(this.#disk, this.#heldBytes + sendBytes) === Infinity && this.#endsWait(expectedBytes);
  }

  /** Returns the topic because of which sends to `topic` are refused: the topic itself, or a dead-letter topic that it feeds. */
  culpritFor(topic: TopicState, queuedBytes = 0): TopicState | undefined {
    if (!this.#isActive) return undefined;
    if (this.#exceeds(topic, queuedBytes)) return topic;
    return this.#flooded.find(
      (letters) =>
        !letters.deleted &&
        topic.groups.has(groupOfDeadLetters(letters.config.name) ?? '') &&
        this.#exceeds(letters, 0),
    );
  }

  /** Whether sends are refused because of the topic, according to a measurement that may be `maxAgeMs` old. */
  isCulprit(topic: TopicState, maxAgeMs: number): boolean {
    return this.#isActive && this.#exceeds(topic, 0, maxAgeMs);
  }

  get #isActive(): boolean {
    return this.#allowance !== Infinity && this.#context.format() >= dataFormats.diskIsolation;
  }

  /** A topic gets another grace period only after its holders have released all that they held during the previous one. */
  #isInGrace(topic: TopicState): boolean {
    const nowMs = this.#context.elapsedMs();
    const { bytes: held, appended } = this.holdings.recent(topic);
    const grace = this.#graces.get(topic);
    if (grace !== undefined && appended - held < grace.appended) return nowMs - grace.sinceMs < graceMs;
    this.#graces.set(topic, { sinceMs: nowMs, appended });
    return true;
  }

  #exceeds(topic: TopicState, queuedBytes: number, maxAgeMs = 0): boolean {
    const { bytes: held, releasedBytes } = this.holdings.recent(topic, maxAgeMs);
    // A backlog that the consumers clear within seconds is not the cause.
    const transientBytes = Math.min(releasedBytes, (this.#disk.roomBytes - this.#disk.cleanupBytes) / 2);
    return held > transientBytes && held + queuedBytes > this.#allowance;
  }

  get #disk(): DiskLoad {
    return this.#context.host.disk.load;
  }

  get #allowance(): number {
    return allowanceOf(this.#disk, this.#heldBytes);
  }

  get #heldBytes(): number {
    const unreadBytes = Math.min(this.holdings.unreadBytes, this.#disk.roomBytes * unreadShare);
    return this.holdings.bytes + unreadBytes + this.#context.workQueue.pendingBytes;
  }

  /** Returns whether cleanup keeps up with a log of this size, and ends the wait for it if so. */
  #endsWait(expectedBytes: number): boolean {
    const { roomBytes, cleanupBytes } = this.#disk;
    const keepsUp = expectedBytes < roomBytes - (roomBytes - cleanupBytes) / 3;
    if (keepsUp) this.#waiting = undefined;
    return keepsUp;
  }

  #outrunsCleanup(topic: TopicState, sendBytes: number): boolean {
    const { roomBytes, cleanupBytes, dataBytes } = this.#disk;
    const { workQueue, state, elapsedMs, format } = this.#context;
    const storedBytes = dataBytes();
    const expectedBytes = storedBytes + workQueue.pendingBytes;
    if (this.#endsWait(expectedBytes)) return false;
    const floor = state.floor.position;
    if (this.#waiting?.floor !== floor || storedBytes < this.#waiting.storedBytes) {
      const budgetBytes = (roomBytes - expectedBytes) * admittedShare;
      this.#waiting = { sinceMs: elapsedMs(), floor, storedBytes, budgetBytes, sentBytes: new Counts() };
    }
    this.#waiting.storedBytes = storedBytes;
    const isFreeable = expectedBytes - this.holdings.bytes > (roomBytes - cleanupBytes) / 8;
    return (
      isFreeable &&
      format() >= dataFormats.diskIsolation &&
      elapsedMs() - this.#waiting.sinceMs < cleanupWaitMs &&
      !trySpend(this.#waiting, topic.config.name, sendBytes)
    );
  }
}

/** Charges a send to the budget, unless its topic would then have used more than remains for the other topics. */
function trySpend({ budgetBytes, sentBytes }: CleanupWait, topic: string, sendBytes: number): boolean {
  const leftBytes = budgetBytes - sentBytes.total() - sendBytes;
  if (!maySpend({ held: sentBytes.of(topic) }, sendBytes, leftBytes)) return false;
  sentBytes.add(topic, sendBytes);
  return true;
}
