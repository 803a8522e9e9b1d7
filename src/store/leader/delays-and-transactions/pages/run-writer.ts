import { pageTopic } from '../../../../model/delayed-messages.ts';
import { messageView } from '../../../../model/message/message-record.ts';
import { encodeCommand } from '../../../commands/commands.ts';
import { IdIndexBuilder } from '../../../delay-pages/id-index.ts';
import { internalRecord } from '../../../delay-pages/page-records.ts';
import { addRecord } from '../../command-work.ts';
import type { PendingRecords, Waiting } from '../pending-records.ts';
import type { DraftBuilder } from '../../work-queue.ts';
import type { PlannedPage, SortBuffer } from './sort-buffer.ts';
import { nextTurn } from '../../../../runtime/clock.ts';

const recordsInFlightMax = 8;
const pagesPerIndexBlock = 4;
/** An upper bound for a `pageOut` command and the header of its page. */
const overheadBytes = 256;

/**
 * Appends one run to a queue of the internal topic. The id index precedes the pages, so a run that ends early, for example at a
 * failover, is still valid. Only one writer may run at a time.
 */
export class RunWriter {
  readonly #pending: PendingRecords;
  readonly #buffer: SortBuffer;
  readonly #queueId: number;
  readonly #runOffset: number;
  #indexBlocks = 0;
  #nextOffset: number;

  constructor(pending: PendingRecords, buffer: SortBuffer, queueId: number) {
    this.#pending = pending;
    this.#buffer = buffer;
    this.#queueId = queueId;
    this.#runOffset = pending.context.state.topics.get(pageTopic)?.maxOffset(queueId) ?? 0;
    this.#nextOffset = this.#runOffset;
  }

  /** Resolves, once nothing is in flight, to whether the whole run was written. */
  async write(items: readonly number[]): Promise<boolean> {
    const pages = await this.#buffer.plan(items);
    const { pageMessages } = this.#pending.context.limits.delayPaging;
    const index = new IdIndexBuilder(items.length, pagesPerIndexBlock * pageMessages);
    await nextTurn(this.#pending.context.slicing);
    await this.#buffer.addToIndex(index, items, pages);
    this.#indexBlocks = index.blocks.length;
    const blocks = index.blocks.map((block) => block.finish());
    const { runs } = this.#pending.sends.paged;
    const run = { queueId: this.#queueId, offset: this.#runOffset, indexBlocks: blocks.length };
    await runs.beginWrite(run, index.filter, blocks);
    const isWritten = await this.#appendAll([
      internalRecord('filter', [index.filter]),
      ...blocks.map((block) => internalRecord('index', [block])),
      ...pages,
    ]);
    runs.endWrite();
    return isWritten;
  }

  async #appendAll(parts: readonly (Buffer | PlannedPage)[]): Promise<boolean> {
    for (let from = 0; from < parts.length; from += recordsInFlightMax) {
      const writes = parts
        .slice(from, from + recordsInFlightMax)
        .map((part, i) => this.#append(part, this.#runOffset + from + i));
      if ((await Promise.all(writes)).includes(false)) return false;
    }
    return true;
  }

  #append(part: Buffer | PlannedPage, queueOffset: number): Promise<boolean> {
    const { context, sends, ending } = this.#pending;
    const moving: number[] = [];
    return new Promise((resolve) => {
      const end = (isWritten: boolean): void => {
        for (const number of moving) ending.delete(number);
        resolve(isWritten);
      };
      context.workQueue.submit({
        bytes: 'items' in part ? part.bytes + overheadBytes : part.length,
        emit: (draft) => {
          if (queueOffset !== this.#nextOffset || sends.copyRefusal() !== undefined) {
            end(false);
            return false;
          }
          const record = 'items' in part ? this.#beginPage(draft, part, moving) : part;
          messageView.assign(record, 0, {
            queueId: this.#queueId,
            queueOffset,
            storeTimestampMs: draft.storeMs,
          });
          addRecord(draft, record);
          this.#nextOffset += 1;
          return true;
        },
        undo: () => void (this.#nextOffset = queueOffset),
        applied: () => end(true),
        failed: () => end(false),
      });
    });
  }

  /** Adds the page's command to the log entry, and returns its record. `moving` receives the numbers of its messages. */
  #beginPage(draft: DraftBuilder, { items, isDedicated }: PlannedPage, moving: number[]): Buffer {
    const entries: Buffer[] = [];
    for (const item of items) {
      const waiting = this.#buffer.waitingAt(item);
      if (!mayPageOut(this.#pending, waiting)) continue;
      this.#pending.ending.add(waiting.number);
      moving.push(waiting.number);
      entries.push(this.#buffer.entryAt(item));
    }
    const page = { queueId: this.#queueId, offset: this.#nextOffset };
    addRecord(
      draft,
      encodeCommand({
        kind: 'pageOut',
        page,
        runOffset: this.#runOffset,
        indexBlocks: this.#indexBlocks,
        isDedicated,
      }),
    );
    return internalRecord('page', entries);
  }
}

/** The messages of a frozen topic stay in the table, because its relocation is copying them from there. So do those that a target may be removing. */
export function mayPageOut(pending: PendingRecords, waiting: Waiting): boolean {
  const { messages, ending, context } = pending;
  const { slot, number } = waiting;
  if (!pending.waits(waiting) || ending.has(number) || messages.isTaken(slot) || messages.migrating.has(slot))
    return false;
  const phase = context.state.relocations.rowOf(messages.topicAt(slot))?.phase;
  return phase !== 'frozen' && !(phase === 'arriving' && context.relocation.isDropping);
}
