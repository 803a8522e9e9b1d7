import type { ArchiveFolder } from '../../commitlog/archive/folder.ts';
import type { Base } from '../../commitlog/archive/objects.ts';
import { stateHeaderBytes } from '../../commitlog/floor/boundary-states.ts';
import type { QueueRange } from '../../commitlog/queue-transfer/remote-files.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { inParallel } from '../../lifecycle/in-parallel.ts';
import type { ArchivedHistory } from '../../model/backup/archive.ts';
import { delay } from '../../runtime/clock.ts';
import { Pacer } from '../../runtime/pacer.ts';
import { topicsOfImage } from '../../store/checkpoint/state-image.ts';
import { minOffset } from '../../store/sources.ts';
import { commit, type ArchiveContext } from './context.ts';
import type { LogUploader } from './log-uploader.ts';
import { uploadFolder } from './presence.ts';

const concurrentQueues = 4;
const pollMs = 100;

/** Whenever the floor has moved, uploads the new queue files, and then a base for that floor (S75). */
export class BaseUploader {
  readonly #context: ArchiveContext;
  readonly #history: ArchivedHistory;
  readonly #folder: ArchiveFolder;
  readonly #log: LogUploader;
  /** The position of the newest base, or -1 if there is none. */
  #position = -1;
  /** Whether that base must be replaced, for example because it lacks messages. */
  #isIncomplete = false;
  #needsRenewal = false;

  constructor(context: ArchiveContext, history: ArchivedHistory, log: LogUploader) {
    this.#context = context;
    this.#history = history;
    this.#folder = uploadFolder(context, history);
    this.#log = log;
  }

  get position(): number {
    return this.#position;
  }

  /** Whether a restore would stop before a gap in the log, because no base follows the gap yet. */
  get isBeforeGap(): boolean {
    return Math.max(0, this.#position) < this.#log.gaplessFrom;
  }

  /** Finds the newest base in the archive. */
  async resume(): Promise<void> {
    const bases = await this.#folder.bases(this.#context.signal);
    this.#position = Math.max(-1, ...bases.map(({ position }) => position));
  }

  /** Makes the next update upload a base, even if the floor has not moved. */
  renew(): void {
    this.#needsRenewal = true;
  }

  async update(): Promise<void> {
    const { log, clock, boundaries, signal } = this.#context;
    if (this.#needsRenewal) {
      await this.resume();
      [this.#isIncomplete, this.#needsRenewal] = [true, false];
    }
    const { floor } = log;
    if ((floor.end <= this.#position && !this.#isIncomplete) || log.floorMoving) return;
    // The next move of the floor deletes this file.
    const state =
      floor.index === 0
        ? Buffer.alloc(0)
        : await boundaries.loadFile(floor.end, new Pacer(clock, signal)).catch((error: unknown) => {
            if (log.floor.end === floor.end) throw error;
          });
    if (state === undefined) return;
    const lacking: QueueRange[] = [];
    await inParallel(await this.#rangesBelow(state), concurrentQueues, async (range) => {
      const rest = await this.#uploadQueue(range, floor.end);
      if (rest !== undefined) lacking.push(rest);
    });
    // A base that lacks messages is better than none, but worse than an older one.
    if (lacking.length === 0 || this.#position < this.#log.gaplessFrom)
      await this.#uploadBase({ floor, state }, lacking);
    const [first] = lacking;
    if (first !== undefined)
      throw new FlotillaError(
        'DATA_CORRUPT',
        `this broker has no intact queue file with offset ${first.from} of ${first.topic}/${first.queueId}`,
      );
  }

  async #uploadBase(start: Pick<Base, 'floor' | 'state'>, lacking: readonly QueueRange[]): Promise<void> {
    const { log, store, clock, counters, signal } = this.#context;
    const validIndex = store.appliedIndex;
    const timeMs = Math.ceil(clock.wallMs());
    const ranges = [
      ...store.state.archive.ranges(),
      ...lacking.map((range) => ({ ...range, history: this.#history })),
    ];
    const isUseless = (): boolean => this.#log.gaplessFrom > start.floor.end;
    while (!signal.aborted && !isUseless() && (this.#log.archived?.index ?? 0) < validIndex)
      await delay(clock, pollMs, signal);
    if (isUseless()) return;
    const { segmentBytes, format } = log.identity;
    await this.#folder.writeBase({ ...start, segmentBytes, format, validIndex, ranges }, timeMs, signal);
    counters.uploadedBytes += start.state.length;
    this.#position = start.floor.end;
    this.#isIncomplete = lacking.length > 0;
    // The head must confirm the base's time, even if nothing has been written since.
    await this.#log.writeHead();
  }

  /** The snapshot determines the offsets below the floor, because a ConsumeQueue may be damaged (S29). */
  async #rangesBelow(state: Buffer): Promise<QueueRange[]> {
    const { clock, signal } = this.#context;
    const pacer = new Pacer(clock, signal);
    const ranges: QueueRange[] = [];
    for (const below of state.length === 0 ? [] : topicsOfImage(state.subarray(stateHeaderBytes))) {
      for (const queueId of below.storedQueueIds) {
        const rest = this.#unarchived({
          topic: below.config.name,
          queueId,
          from: 0,
          to: below.maxOffset(queueId),
        });
        if (rest !== undefined) ranges.push(rest);
      }
      if (pacer.isDue) await pacer.pause();
    }
    return ranges;
  }

  /** Returns the retained part of a range that is not archived yet, if any. */
  #unarchived(range: QueueRange): QueueRange | undefined {
    const { topics, archive } = this.#context.store.state;
    const topic = topics.get(range.topic);
    if (topic?.stores(range.queueId) !== true) return undefined;
    const from = Math.max(
      archive.localFrom(topic, range.queueId),
      minOffset(topic, this.#context.store.queues, range.queueId),
    );
    const to = Math.min(range.to, topic.maxOffset(range.queueId));
    return from < to ? { ...range, from, to } : undefined;
  }

  /** Returns the part of the range that is left because a file is missing or damaged. */
  async #uploadQueue(range: QueueRange, floor: number): Promise<QueueRange | undefined> {
    const { queueFiles, counters, signal } = this.#context;
    for (let marked = 0, rest = this.#unarchived(range); rest !== undefined; rest = this.#unarchived(range)) {
      const { topic, queueId, from } = rest;
      if (from < marked)
        throw new FlotillaError('CHANGE_PENDING', `topic ${topic} changed during its upload`);
      const file = queueFiles.find(rest, from);
      if (file === undefined) return (await this.#isInLog(rest, floor)) ? undefined : this.#unarchived(range);
      const data = await queueFiles.readWhole(file).catch((error: unknown) => {
        if (!FlotillaError.is(error, 'DATA_CORRUPT') && queueFiles.find(file, from) === file) throw error;
      });
      // A merge or a trim may have removed the file.
      if (data === undefined && queueFiles.find(file, from) !== file) continue;
      if (data === undefined) return rest;
      const bytes = data.length;
      await this.#folder.store.put(this.#folder.queuePrefix(file) + file.name, data, signal);
      counters.uploadedBytes += bytes;
      const uploaded = { topic, queueId, from: file.start, to: file.end };
      await commit(this.#context, {
        kind: 'markArchived',
        history: this.#history.id,
        range: uploaded,
        bytes,
      });
      marked = file.end;
    }
    return undefined;
  }

  /** A topic that has left this broker group and returned has its old offsets above the floor. */
  async #isInLog({ topic, queueId, from }: QueueRange, floor: number): Promise<boolean> {
    try {
      const units = await this.#context.store.queues.read(topic, queueId, from, 1);
      return units.count > 0 && units.recordOffset(0) >= floor;
    } catch (error) {
      if (FlotillaError.is(error, 'DATA_CORRUPT')) return false;
      throw error;
    }
  }
}
