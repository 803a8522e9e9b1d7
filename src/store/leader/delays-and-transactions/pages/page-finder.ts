import { done, refused, type Outcome } from '../../../../errors/outcome.ts';
import { messageRecord } from '../../../../model/message/message-record.ts';
import type { RecallPagedCommand } from '../../../commands/delay-pages.ts';
import { blockOf, mayContain, pagesIn } from '../../../delay-pages/id-index.ts';
import { bodyStart, entriesOf } from '../../../delay-pages/page-records.ts';
import type { Run } from '../../../delay-pages/page-table.ts';
import { readPage } from '../../../queues/read-page.ts';
import type { LeaderContext } from '../../context.ts';
import { notLeader } from '../../refusals.ts';
import { ignoreUnreadable } from './paging.ts';

const lookupsMax = { running: 8, waiting: 10_000 } as const;

type Found = Omit<RecallPagedCommand, 'kind'> | 'absent';

/** Finds paged messages by id. It reads each run's Bloom filter when a lookup first needs it, and keeps it while the run exists. */
export class PageFinder {
  readonly #context: LeaderContext;
  readonly #filters = new WeakMap<Run, Buffer>();
  /** The last lookup of each sequence. The sequences run concurrently. */
  readonly #latest: Promise<unknown>[] = [];
  #waiting = 0;

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  async find(idHash: Buffer): Promise<Outcome<Found>> {
    if (this.#waiting >= lookupsMax.waiting)
      return refused('OVERLOADED', `${lookupsMax.waiting} recalls are waiting for the disk; retry later`);
    const sequence = idHash.readUInt8(0) % lookupsMax.running;
    const lookup = Promise.resolve(this.#latest[sequence]).then(() => this.#search(idHash));
    this.#latest[sequence] = lookup;
    this.#waiting += 1;
    return lookup.finally(() => (this.#waiting -= 1));
  }

  async #search(idHash: Buffer): Promise<Outcome<Found>> {
    let isComplete = true;
    for (const run of [...this.#context.state.delayed.pages.runs.values()].reverse()) {
      if (this.#context.closed) return notLeader;
      const filter = this.#filters.get(run) ?? (await this.#loadFilter(run));
      if (filter !== undefined && !mayContain(filter, idHash)) continue;
      const found = await this.#searchRun(run, idHash);
      if (typeof found === 'object') return done(found);
      isComplete &&= found === 'absent' || run.pages === 0;
    }
    return isComplete
      ? done('absent')
      : refused(
          'OVERLOADED',
          'some delayed messages cannot be read from the disk at the moment; retry later',
        );
  }

  async #loadFilter(run: Run): Promise<Buffer | undefined> {
    const record = await this.#read(run, 0);
    if (record !== undefined && !this.#filters.has(run))
      this.#filters.set(run, Buffer.from(record.subarray(bodyStart(record, 0))));
    return this.#filters.get(run);
  }

  async #searchRun(run: Run, idHash: Buffer): Promise<Found | 'unreadable'> {
    const { delayed } = this.#context.state;
    const block = await this.#read(run, 1 + blockOf(idHash, run.indexBlocks));
    if (block === undefined) return 'unreadable';
    for (const number of pagesIn(block.subarray(bodyStart(block, 0)), idHash)) {
      const page = delayed.pages.at({
        queueId: run.queueId,
        offset: run.offset + 1 + run.indexBlocks + number,
      });
      // If the run ended early, the offset may belong to a later run.
      if (page?.runOffset !== run.offset) continue;
      const data = await this.#read(run, page.offset - run.offset);
      if (data === undefined) return 'unreadable';
      const entry = entriesOf(data).find(({ at }) =>
        idHash.every((byte, i) => byte === data[at + messageRecord.idHash + i]),
      );
      if (entry !== undefined && delayed.isPending(page, entry)) return { page, idHash, ...entry };
    }
    return 'absent';
  }

  #read({ queueId, offset }: Run, index: number): Promise<Buffer | undefined> {
    return readPage(this.#context, { queueId, offset: offset + index }).catch(ignoreUnreadable);
  }
}
