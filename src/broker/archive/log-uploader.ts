import type { ArchiveFolder, LogObject } from '../../commitlog/archive/folder.ts';
import { endOf, LogChain, readEntries } from '../../commitlog/archive/log-chain.ts';
import type { LogEnd } from '../../commitlog/read/log-facts.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { formatOf } from '../../raft/core/membership/config-stack.ts';
import { toIndex, type Index } from '../../raft/core/types.ts';
import { delay } from '../../runtime/clock.ts';
import { commit, untilAborted, type ArchiveContext } from './context.ts';

export const logObjectBytes: number = 8 * 1024 * 1024;
/** After this long without an upload or a probe, the head is rewritten only this often, because a versioned bucket keeps every write. */
export const idleHeadMs = 300_000;
const uploadsMax = 4;
const pollMs = 50;

/** A log object, or the record of a gap, that is being uploaded. */
interface Upload {
  readonly last: LogEnd;
  /** When its first entry was stored. */
  readonly firstMs: number | undefined;
  readonly ended: Promise<unknown>;
  outcome?: 'done' | { readonly error: unknown };
}

function track(content: Pick<Upload, 'last' | 'firstMs'>, request: Promise<void>): Upload {
  const ended: Promise<void> = request.then(
    () => void (upload.outcome = 'done'),
    (error: unknown) => void (upload.outcome = { error }),
  );
  const upload: Upload = { ended, ...content };
  return upload;
}

/** Uploads the committed log to one history. Uploads may overlap, but never disagree, because committed bytes never change (S74). */
export class LogUploader {
  readonly #context: ArchiveContext;
  readonly #folder: ArchiveFolder;
  readonly #uploads: Upload[] = [];
  #archived: LogEnd | undefined;
  /** The position at which the latest gap ends. */
  #gapEnd = 0;
  /** When the oldest entry that awaits its upload was stored, even if a gap has since skipped it. */
  #oldestMs: number | undefined;
  /** When the latest upload started, on the monotonic clock. */
  #startedMs = -Infinity;
  /** The latest head that this leader has written. `writtenMs` is on the monotonic clock. */
  #head: { readonly index: Index; readonly completeMs: number; readonly writtenMs: number } | undefined;
  #probe: { readonly token: string | undefined; readonly seenMs: number } = {
    token: undefined,
    seenMs: -Infinity,
  };

  constructor(context: ArchiveContext, folder: ArchiveFolder) {
    this.#context = context;
    this.#folder = folder;
  }

  /** The entry up to which the archive is complete. Undefined until `resume` has succeeded. */
  get archived(): LogEnd | undefined {
    return this.#archived;
  }

  /** The position from which the archived log has no gap. It includes a gap that is not recorded yet. */
  get gaplessFrom(): number {
    const { floor } = this.#context.log;
    const sent = this.#uploads.at(-1)?.last ?? this.#archived ?? floor;
    return Math.max(this.#gapEnd, sent.index < floor.index ? floor.end : 0);
  }

  get lagMs(): number {
    return this.#oldestMs === undefined ? 0 : Math.max(0, this.#context.clock.wallMs() - this.#oldestMs);
  }

  /** Finds the end of what earlier leaders have uploaded, and checks that it belongs to this log. */
  async resume(): Promise<void> {
    const { log, signal } = this.#context;
    const head = await this.#folder.readHead(signal);
    let archived: LogEnd = head?.last ?? log.floor;
    let newest: LogObject | undefined;
    for await (const object of new LogChain(this.#folder, archived, signal).objects()) newest = object;
    if (newest !== undefined) archived = (await this.#endOf(newest)) ?? archived;
    const [own] = archived.index > log.floor.index ? await log.read(archived.index, archived.index, 1) : [];
    if (archived.index > log.floor.index && (own === undefined || !endOf(own).chain.equals(archived.chain)))
      await this.#giveUp(archived);
    this.#gapEnd = (await this.#folder.gaps(signal)).at(-1)?.end ?? 0;
    this.#archived = archived;
  }

  /** The history then counts as another cluster's, also after the floor has passed the entry that reveals the difference. */
  async #giveUp({ index }: LogEnd): Promise<never> {
    const { store, logger } = this.#context;
    const history = store.state.archive.current;
    if (history !== undefined)
      await commit(this.#context, {
        kind: 'setArchive',
        histories: [{ ...history, isOwned: false }],
        current: '',
      });
    const text = `entry ${index} in ${this.#folder.prefix} differs from the log, so the brokers' disks were copied or rolled back`;
    logger.error({}, text);
    throw new FlotillaError('CONFIG_INVALID', text);
  }

  /** Uploads until the leadership ends or a request fails. After a failure, the next call continues at the first hole. */
  async run(onProgress: () => void): Promise<void> {
    const { clock, signal } = this.#context;
    const uploads = this.#uploads;
    try {
      while (!signal.aborted && this.#archived !== undefined) {
        if (this.#confirm(uploads)) onProgress();
        if (uploads.length === 0) await this.#findOldest(this.#archived);
        const after = uploads.at(-1)?.last ?? this.#archived;
        const upload = uploads.length < uploadsMax ? await this.#start(after) : undefined;
        if (upload === undefined) await delay(clock, pollMs, signal);
        else uploads.push(upload);
      }
    } finally {
      await Promise.all(uploads.splice(0).map(({ ended }) => ended));
    }
  }

  /** Rewrites the head, unless the broker group is idle and the store still has a recent one. */
  async refreshHead(): Promise<void> {
    const { clock, node, signal } = this.#context;
    const head = this.#head;
    const nowMs = clock.monotonicMs();
    const canSkip =
      // Brokers of earlier releases may expect a write every 10 seconds.
      formatOf(node.config) >= dataFormats.idleHeads &&
      head?.index === node.applied &&
      nowMs - this.#startedMs >= idleHeadMs &&
      !(await this.#isProbed(nowMs)) &&
      nowMs - head.writtenMs < idleHeadMs &&
      (await this.#folder.readHead(signal))?.completeMs === head.completeMs;
    if (!canSkip) await this.writeHead();
  }

  async writeHead(): Promise<void> {
    const { clock, node, log, signal } = this.#context;
    const nowMs = Math.floor(clock.wallMs());
    // Only a confirmed leader knows that nothing else has been committed.
    const committed = await untilAborted<Index | undefined>(signal, (reply) => node.readIndex(reply));
    const last = this.#archived;
    if (last === undefined || committed === undefined) return;
    const [next] = last.index < committed ? await this.#read(toIndex(last.index + 1)) : [];
    const completeMs = last.index >= committed ? nowMs : Math.max(0, (next?.storeTimestampMs ?? 0) - 1);
    const { segmentBytes } = log.identity;
    await this.#folder.writeHead({ last, completeMs, segmentBytes }, signal);
    this.#head = { index: last.index, completeMs, writtenMs: clock.monotonicMs() };
  }

  async #isProbed(nowMs: number): Promise<boolean> {
    const token = await this.#folder.readProbe(this.#context.signal);
    if (token !== this.#probe.token) this.#probe = { token, seenMs: nowMs };
    return nowMs - this.#probe.seenMs < idleHeadMs;
  }

  /** A damaged last object is uploaded again. */
  async #endOf(object: LogObject): Promise<LogEnd | undefined> {
    try {
      const last = (await readEntries(this.#folder, object, this.#context.signal)).at(-1);
      return last && endOf(last);
    } catch (error) {
      if (!FlotillaError.is(error, 'DATA_CORRUPT')) throw error;
      await this.#folder.store.delete(object.key, this.#context.signal);
      return undefined;
    }
  }

  /** Removes the finished uploads at the front, and returns whether there were any. @throws if the first remaining one has failed */
  #confirm(uploads: Upload[]): boolean {
    const isSabotaged = this.#context.sabotage.includes('head-passes-hole');
    const before = uploads.length;
    for (let first = uploads[0]; first?.outcome !== undefined; first = uploads[0]) {
      if (first.outcome !== 'done' && !isSabotaged) throw first.outcome.error;
      uploads.shift();
      this.#archived = first.last;
      this.#oldestMs = uploads[0]?.firstMs;
    }
    return uploads.length < before;
  }

  async #findOldest(archived: LogEnd): Promise<void> {
    const { log, node } = this.#context;
    const index = Math.max(archived.index, log.floor.index);
    if (this.#oldestMs !== undefined || node.applied <= index) return;
    const [oldest] = await this.#read(toIndex(index + 1));
    this.#oldestMs = oldest?.storeTimestampMs;
  }

  /**
   * Starts to record that retention has deleted the entries between `after` and the floor. The next uploads do not wait for the
   * record, because retention would delete their entries meanwhile.
   */
  #skipToFloor(after: LogEnd): Upload {
    const { log, logger, signal } = this.#context;
    const { floor } = log;
    this.#gapEnd = Math.max(this.#gapEnd, floor.end);
    const recorded = this.#folder.writeGap({ start: after.end, end: floor.end }, signal).then(() => {
      logger.error(
        { from: after.index + 1, to: floor.index },
        'the archive has a gap, because these entries were deleted before they could be uploaded',
      );
    });
    return track({ last: floor, firstMs: this.#oldestMs }, recorded);
  }

  /** Starts to upload the entries after `after`, if they fill an object, complete a segment or have waited long enough. */
  async #start(after: LogEnd): Promise<Upload | undefined> {
    const { log, node, clock, settings, counters, signal } = this.#context;
    const from = toIndex(after.index + 1);
    if (from <= log.floor.index) return this.#skipToFloor(after);
    if (from > node.applied) return undefined;
    const { count } = log.fit(from, node.applied, logObjectBytes);
    const to = toIndex(from + count - 1);
    const isDue = clock.monotonicMs() - this.#startedMs >= settings.intervalMs - pollMs;
    const endsSegment = from <= (log.boundaries().at(-1)?.index ?? 0);
    if (!isDue && !endsSegment && to === node.applied) return undefined;
    this.#startedMs = clock.monotonicMs();
    // Cached entries are only borrowed, so they are copied before the next await (S71).
    const batches = log.recent(from, to) ?? (await log.read(from, to, logObjectBytes));
    const [first, newest] = [batches[0], batches.at(-1)];
    if (first === undefined || newest === undefined) return undefined;
    const [last, data] = [endOf(newest), Buffer.concat(batches.map((batch) => batch.data))];
    const bytes = data.length;
    const stored = this.#folder.store
      .put(this.#folder.logKey({ start: after.end, end: last.end }), data, signal)
      .then(() => void (counters.uploadedBytes += bytes));
    return track({ last, firstMs: first.storeTimestampMs }, stored);
  }

  /** Only the header fields of the result may be used. Unlike `read`, `recent` leaves the entry's slab reusable. */
  async #read(index: Index): Promise<readonly { readonly storeTimestampMs: number }[]> {
    const { log } = this.#context;
    return log.recent(index, index) ?? log.read(index, index, 1);
  }
}
