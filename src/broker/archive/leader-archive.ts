import type { ArchiveFolder } from '../../commitlog/archive/folder.ts';
import { FlotillaError, InvariantError, toError } from '../../errors/flotilla-error.ts';
import { archiveProblem, type ArchivedHistory } from '../../model/archive.ts';
import { span } from '../../model/figures.ts';
import { delay } from '../../runtime/clock.ts';
import { BaseUploader } from './base-uploader.ts';
import type { LeaderContext } from './context.ts';
import { openHistory, rivalsAt, rivalsText, supersedeEarlier } from './histories.ts';
import { LogUploader } from './log-uploader.ts';
import { deleteExpired, findHoles } from './sweep.ts';

const retry = { firstMs: 250, longestMs: 5000 } as const;
const headIntervalMs = 10_000;
const baseIntervalMs = 250;
/** The archive is listed this many times per restore window, within the limits below. */
const sweep = {
  perWindow: 24,
  shortestMs: 1000,
  longestMs: 86_400_000,
  firstMs: 60_000,
  afterFailureMs: 600_000,
} as const;
/** The log counts as behind if it waits this much longer than `archive.interval`. */
const behindMs = 30_000;

/** The archive's tasks, with the text that reports a failure of each. */
const tasks = {
  open: 'is not in use',
  log: 'does not receive the log',
  head: 'cannot be updated',
  base: 'does not receive queue files and bases',
  supersede: 'cannot be taken over',
  deletion: 'cannot be cleaned up',
  check: 'needs attention',
} as const;

/** Runs the archive's tasks for one term of leadership. Each retries on its own, and no send ever waits for one. */
export class LeaderArchive {
  readonly context: LeaderContext;
  /** Resolves when all tasks have ended after the signal's abort. */
  readonly ended: Promise<unknown>;
  readonly #problems = new Map<keyof typeof tasks, string>();
  readonly #sinceMs: number;
  #log: LogUploader | undefined;

  constructor(context: LeaderContext) {
    this.context = context;
    this.#sinceMs = context.clock.monotonicMs();
    this.ended = Promise.all([this.#run(), this.#repeat('supersede', () => supersedeEarlier(context))]);
  }

  /** The index up to which the log is archived, or 0 while that is unknown. */
  get archivedIndex(): number {
    return this.#log?.archived?.index ?? 0;
  }

  /** Until the leader has reached the archive, this is only a lower bound. */
  get lagMs(): number {
    const { clock } = this.context;
    return this.#log?.archived === undefined ? clock.monotonicMs() - this.#sinceMs : this.#log.lagMs;
  }

  /** Whether the messages that leave the log can be expected to leave the disk. */
  get takesQueueFiles(): boolean {
    return !this.#problems.has('open') && !this.#problems.has('base') && !this.#isBehind;
  }

  get #isBehind(): boolean {
    return this.lagMs > this.context.settings.intervalMs + behindMs;
  }

  /** Tasks usually fail for the same reason, so only the most important failure and the result of the check are reported. */
  get problems(): readonly string[] {
    const failed = (['open', 'log', 'base', 'head', 'supersede', 'deletion'] as const).find((task) =>
      this.#problems.has(task),
    );
    const texts = [failed, 'check' as const].flatMap((task) => (task && this.#problems.get(task)) ?? []);
    if (failed === undefined && this.#isBehind) texts.push(`is ${span(this.lagMs)} behind the log`);
    return texts.map((text) => `${archiveProblem} ${text}`);
  }

  async #run(): Promise<void> {
    const { archives, settings, clock, signal } = this.context;
    let history: ArchivedHistory | undefined;
    await this.#repeat('open', async () => {
      history = await openHistory(this.context);
      const folder = archives.folderOf(history);
      await this.#stopIfSuperseded(folder);
      this.#log = new LogUploader(this.context, folder);
      await this.#log.resume();
      await this.#log.writeHead();
    });
    const log = this.#log;
    if (history === undefined || log === undefined || signal.aborted) return;
    const own = archives.folderOf(history);
    const bases = new BaseUploader(this.context, history, log);
    const sweepMs = Math.min(
      sweep.longestMs,
      Math.max(sweep.shortestMs, settings.restoreWindowMs / sweep.perWindow),
    );
    const sweeping = delay(clock, Math.min(sweepMs, sweep.firstMs), signal).then(() => {
      const pauses = { everyMs: sweepMs, retryMs: Math.min(sweepMs, sweep.afterFailureMs) };
      return Promise.all([
        this.#repeat('deletion', () => deleteExpired(this.context, own), pauses),
        this.#repeat('check', () => this.#check(own, log), pauses),
      ]);
    });
    const writeHead = (): Promise<void> => this.#stopIfSuperseded(own).then(() => log.writeHead());
    await Promise.all([
      this.#repeat('log', () => log.run(() => this.#recover('log'))),
      this.#repeat('base', () => bases.update(), { everyMs: baseIntervalMs }),
      this.#repeat('head', writeHead, { everyMs: Math.min(headIntervalMs, 10 * settings.intervalMs) }),
      sweeping,
    ]);
  }

  async #check(folder: ArchiveFolder, log: LogUploader): Promise<void> {
    const { settings } = this.context;
    const [hole, ...others] = await findHoles(this.context, folder, log.archived?.end ?? 0);
    if (hole !== undefined)
      throw new FlotillaError(
        'DATA_CORRUPT',
        hole + (others.length > 0 ? `, and ${others.length} more` : ''),
      );
    const rivals = settings.url === undefined ? [] : await rivalsAt(this.context, settings.url);
    if (rivals.length > 0) throw new FlotillaError('CONFIG_INVALID', rivalsText(rivals));
  }

  async #stopIfSuperseded(folder: ArchiveFolder): Promise<void> {
    const { node, logger, signal } = this.context;
    const successor = await folder.successor(signal);
    if (successor === undefined || signal.aborted) return;
    logger.error(
      { history: folder.prefix, successor },
      'a restore or a recovery has taken over the archive; this broker stops serving',
    );
    node.notify({ kind: 'superseded' });
    throw new FlotillaError('CLOSED', `cluster "${successor}" has taken it over`);
  }

  /** Runs a step until it succeeds, and then again after each `everyMs`, if that is given. */
  async #repeat(
    task: keyof typeof tasks,
    step: () => Promise<void>,
    { everyMs, retryMs }: { readonly everyMs?: number; readonly retryMs?: number } = {},
  ): Promise<void> {
    const { clock, signal } = this.context;
    for (let backoffMs = 0; !signal.aborted;) {
      try {
        await step();
        this.#recover(task);
        if (everyMs === undefined) return;
        await delay(clock, everyMs, signal);
      } catch (error) {
        backoffMs = this.#problems.has(task) ? Math.min(2 * backoffMs, retry.longestMs) : retry.firstMs;
        this.#fail(task, toError(error));
        await delay(clock, retryMs ?? backoffMs, signal);
      }
    }
  }

  #fail(task: keyof typeof tasks, error: Error): void {
    const { counters, logger, signal, onFatal } = this.context;
    if (signal.aborted) return;
    if (error instanceof InvariantError) return onFatal(error);
    counters.failures += 1;
    if (!this.#problems.has(task))
      logger.warn({ why: error.message }, `the archive ${tasks[task]}; the broker retries`);
    this.#problems.set(task, `${tasks[task]}: ${error.message}`);
  }

  #recover(task: keyof typeof tasks): void {
    if (this.#problems.delete(task) && !this.context.signal.aborted)
      this.context.logger.info({ task }, 'the archive works again');
  }
}
