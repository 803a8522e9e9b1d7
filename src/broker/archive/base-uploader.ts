import type { ArchiveFolder } from '../../commitlog/archive/folder.ts';
import type { QueueRange } from '../../commitlog/queue-transfer/remote-files.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { inParallel } from '../../lifecycle/in-parallel.ts';
import { delay } from '../../runtime/clock.ts';
import { Pacer } from '../../runtime/pacer.ts';
import { rangesBelowFloor } from '../queue-files/below-floor.ts';
import { commit, type LeaderContext } from './context.ts';
import type { LogUploader } from './log-uploader.ts';

const concurrentQueues = 4;
const pollMs = 100;

/** Whenever the floor has moved, moves the queue files to the archive, and then uploads a base for that floor (S75). */
export class BaseUploader {
  readonly #context: LeaderContext;
  readonly #folder: ArchiveFolder;
  readonly #log: LogUploader;
  /** The position of the newest base, or -1 if there is none. */
  #position: number | undefined;

  constructor(context: LeaderContext, folder: ArchiveFolder, log: LogUploader) {
    this.#context = context;
    this.#folder = folder;
    this.#log = log;
  }

  async update(): Promise<void> {
    const { log, store, clock, boundaries, counters, signal } = this.#context;
    this.#position ??= Math.max(-1, ...(await this.#folder.bases(signal)).map(({ position }) => position));
    const { floor } = log;
    if (floor.end <= this.#position || log.floorMoving) return;
    // The next move of the floor deletes this file.
    const state =
      floor.index === 0
        ? Buffer.alloc(0)
        : await boundaries.loadFile(floor.end, new Pacer(clock, signal)).catch((error: unknown) => {
            if (log.floor.end === floor.end) throw error;
          });
    await this.#uploadQueues();
    if (state === undefined) return;
    const validIndex = store.appliedIndex;
    const timeMs = Math.ceil(clock.wallMs());
    const ranges = store.state.archive.ranges();
    while (!signal.aborted && (this.#log.archived?.index ?? 0) < validIndex)
      await delay(clock, pollMs, signal);
    if (this.#log.gaplessFrom > floor.end) return;
    const { segmentBytes, format } = log.identity;
    await this.#folder.writeBase({ floor, state, segmentBytes, format, validIndex, ranges }, timeMs, signal);
    counters.uploadedBytes += state.length;
    this.#position = floor.end;
    // The head must confirm the base's time, even if nothing has been written since.
    await this.#log.writeHead();
  }

  /** A queue that fails does not keep the other queues on the disk. */
  async #uploadQueues(): Promise<void> {
    const { store, clock, signal } = this.#context;
    const pacer = new Pacer(clock, signal);
    const ranges: QueueRange[] = [];
    for (const range of rangesBelowFloor(store)) {
      if (range.from < range.to) ranges.push(range);
      if (pacer.isDue) await pacer.pause();
    }
    const damage: unknown[] = [];
    await inParallel(ranges, concurrentQueues, (range) =>
      this.#uploadQueue(range).catch((error: unknown) => {
        if (!FlotillaError.is(error, 'DATA_CORRUPT')) throw error;
        damage.push(error);
      }),
    );
    if (damage.length > 0) throw damage[0];
  }

  async #uploadQueue({ topic, queueId, to }: QueueRange): Promise<void> {
    const { store, queueFiles, counters, signal } = this.#context;
    const incarnation = store.state.topics.get(topic);
    for (let marked = 0; ;) {
      const state = store.state.topics.get(topic);
      if (state === undefined || state !== incarnation || !state.has(queueId)) return;
      const from = store.state.archive.localFrom(state, queueId);
      if (from >= to) return;
      if (from < marked)
        throw new FlotillaError('CHANGE_PENDING', `topic ${topic} changed during its upload`);
      const file = queueFiles.find({ topic, queueId }, from);
      if (file === undefined)
        throw new FlotillaError(
          'DATA_CORRUPT',
          `this broker has no queue file with offset ${from} of ${topic}/${queueId}`,
        );
      const data = await queueFiles.readWhole(file).catch((error: unknown) => {
        // A merge or a trim may have removed the file.
        if (queueFiles.find(file, from) === file) throw error;
      });
      if (data === undefined) continue;
      const bytes = data.length;
      await this.#folder.store.put(this.#folder.queuePrefix(file) + file.name, data, signal);
      counters.uploadedBytes += bytes;
      const history = this.#folder.place.id;
      await commit(this.#context, {
        kind: 'markArchived',
        history,
        range: { topic, queueId, from: file.start, to: file.end },
        bytes,
      });
      marked = file.end;
    }
  }
}
