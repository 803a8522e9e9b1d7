import type { ArchiveFolder } from '../../commitlog/archive/folder.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { archiveGapProblem, archiveProblem, type ArchivedHistory } from '../../model/backup/archive.ts';
import { span } from '../../model/util/figures.ts';
import { delay } from '../../runtime/clock.ts';
import { ArchiveRepair } from './archive-repair.ts';
import { ArchiveScrub } from './archive-scrub.ts';
import { BaseUploader } from './base-uploader.ts';
import type { ArchiveContext } from './context.ts';
import { openHistory, rivalsAt, rivalsText, supersedeEarlier } from './histories.ts';
import { LogUploader } from './log-uploader.ts';
import { requireStore, uploadFolder } from './presence.ts';
import { deleteExpired } from './sweep.ts';
import { anyError, type Tasks } from '../../runtime/tasks.ts';

const headIntervalMs = 10_000;
const baseIntervalMs = 250;
/** Expired objects are deleted this many times per restore window, within the limits below. */
const sweep = {
  perWindow: 24,
  shortestMs: 1000,
  longestMs: 86_400_000,
  firstMs: 60_000,
  afterFailureMs: 600_000,
} as const;
/** The pause between two checks for missing objects is this many times the duration of their listings, and at least `shortestMs`. */
const check = { pauseFactor: 50, shortestMs: 10_000 } as const;
/** The log counts as behind if it waits this much longer than `archive.interval`. */
const behindMs = 30_000;

/** The archive's tasks, with the text that reports a failure of each. */
const failureTexts = {
  open: 'is not in use',
  log: 'does not receive the log',
  head: 'cannot be updated',
  base: 'does not receive queue files and bases',
  supersede: 'cannot be taken over',
  deletion: 'cannot be cleaned up',
  check: 'cannot be checked or repaired',
  scrub: 'cannot be verified',
} as const;

/** Runs the archive's tasks for one term of leadership. Each retries on its own, and no send ever waits for one. */
export class LeaderArchive {
  readonly context: ArchiveContext;
  readonly #tasks: Tasks;
  readonly #problems = new Map<keyof typeof failureTexts, string>();
  /** What the last check and the scrub have found and could not repair. */
  readonly #findings = new Map<'check' | 'scrub', string>();
  readonly #sinceMs: number;
  #log: LogUploader | undefined;
  /** Undefined until the leader has read the archive's gaps and bases. */
  #bases: BaseUploader | undefined;

  constructor(context: ArchiveContext, tasks: Tasks) {
    this.context = context;
    this.#sinceMs = context.clock.monotonicMs();
    this.#tasks = tasks;
    tasks.loop({ name: 'the archive', run: () => this.#run() });
    void this.#repeat('supersede', () => requireStore(context).then(() => supersedeEarlier(context)));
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

  /** Tasks usually fail for the same reason, so only the most important failure and the findings are reported. */
  get problems(): readonly string[] {
    const failed = (['open', 'log', 'base', 'head', 'supersede', 'deletion', 'check', 'scrub'] as const).find(
      (task) => this.#problems.has(task),
    );
    const texts = [failed && this.#problems.get(failed), ...this.#findings.values()].filter(
      (text) => text !== undefined,
    );
    if (failed === undefined && this.#isBehind) texts.push(`is ${span(this.lagMs)} behind the log`);
    // Only a log that has lost its first entries can have left a gap.
    if (failed === undefined && this.#bases === undefined && this.context.log.floor.index > 0)
      texts.push('has not been checked for gaps since this broker became the leader');
    const problems = texts.map((text) => `${archiveProblem} ${text}`);
    return this.#bases?.isBeforeGap === true ? [...problems, archiveGapProblem] : problems;
  }

  async #run(): Promise<void> {
    const { settings, clock, signal } = this.context;
    let history: ArchivedHistory | undefined;
    await this.#repeat('open', async () => {
      // A superseded history may have lost all other objects, and must still stop this broker.
      if (this.context.store.state.archive.current === undefined) await requireStore(this.context);
      history = await openHistory(this.context);
      const folder = uploadFolder(this.context, history);
      await this.#stopIfSuperseded(folder);
      await requireStore(this.context);
      this.#log = new LogUploader(this.context, folder);
      const bases = new BaseUploader(this.context, history, this.#log);
      await bases.resume();
      await this.#log.resume();
      this.#bases = bases;
      await this.#log.writeHead();
    });
    const [log, bases] = [this.#log, this.#bases];
    if (history === undefined || log === undefined || bases === undefined || signal.aborted) return;
    const own = uploadFolder(this.context, history);
    const sweepMs = Math.min(
      sweep.longestMs,
      Math.max(sweep.shortestMs, settings.restoreWindowMs / sweep.perWindow),
    );
    const sweeping = delay(clock, Math.min(sweepMs, sweep.firstMs), signal).then(() => {
      const pauses = { everyMs: sweepMs, retryMs: Math.min(sweepMs, sweep.afterFailureMs) };
      return this.#repeat('deletion', () => deleteExpired(this.context, own), pauses);
    });
    const uploaders = { folder: own, log, bases };
    const repair = new ArchiveRepair(this.context, uploaders);
    // The first base must not refer to a store that may be lost.
    const adopting = this.#repeat('base', () => repair.adopt());
    const scrub = new ArchiveScrub(this.context, uploaders);
    const checkMs = Math.min(sweepMs, check.shortestMs);
    const refreshHead = (): Promise<void> => this.#stopIfSuperseded(own).then(() => log.refreshHead());
    await Promise.all([
      this.#repeat('log', () => log.run(() => this.#recover('log'))),
      adopting.then(() => this.#repeat('base', () => bases.update(), { everyMs: baseIntervalMs })),
      this.#repeat('head', refreshHead, { everyMs: Math.min(headIntervalMs, 10 * settings.intervalMs) }),
      sweeping,
      adopting.then(() => this.#keepChecking(repair, checkMs, sweepMs)),
      this.#repeat('scrub', async () => this.#report('scrub', await scrub.step()), { everyMs: checkMs }),
    ]);
  }

  /** A new sign of trouble ends a long pause early. */
  async #keepChecking(repair: ArchiveRepair, shortestMs: number, longestMs: number): Promise<void> {
    const { clock, signal } = this.context;
    const isTroubled = (): boolean => this.#problems.size > 0 || this.context.hasSymptoms();
    while (!signal.aborted) {
      await this.#repeat('check', async () => this.#report('check', await this.#check(repair)));
      const dueMs = clock.monotonicMs() + Math.min(longestMs, check.pauseFactor * repair.listingMs);
      const wasTroubled = isTroubled();
      do await delay(clock, shortestMs, signal);
      while (!this.context.signal.aborted && clock.monotonicMs() < dueMs && isTroubled() === wasTroubled);
    }
  }

  async #check(repair: ArchiveRepair): Promise<string | undefined> {
    const { settings } = this.context;
    const [loss, ...others] = await repair.run();
    if (loss !== undefined) return loss + (others.length > 0 ? ` (and ${others.length} more)` : '');
    const rivals = settings.url === undefined ? [] : await rivalsAt(this.context, settings.url);
    return rivals.length > 0 ? rivalsText(rivals) : undefined;
  }

  #report(task: 'check' | 'scrub', why: string | undefined): void {
    if (why === undefined) return void this.#findings.delete(task);
    if (!this.#findings.has(task)) this.context.logger.warn({ why }, 'the archive needs attention');
    this.context.counters.failures += 1;
    this.#findings.set(task, `needs attention: ${why}`);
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
  #repeat(
    task: keyof typeof failureTexts,
    step: () => Promise<void>,
    { everyMs, retryMs }: { readonly everyMs?: number; readonly retryMs?: number } = {},
  ): Promise<void> {
    return this.#tasks.loop({
      name: `the archive's ${task} task`,
      retries: anyError,
      retryMs,
      onRetry: (error) => this.#fail(task, error),
      run: async () => {
        await step();
        this.#recover(task);
        return everyMs;
      },
    }).ended;
  }

  #fail(task: keyof typeof failureTexts, error: Error): void {
    const { counters, logger } = this.context;
    counters.failures += 1;
    if (!this.#problems.has(task))
      logger.warn({ why: error.message }, `the archive ${failureTexts[task]}; the broker retries`);
    this.#problems.set(task, `${failureTexts[task]}: ${error.message}`);
  }

  #recover(task: keyof typeof failureTexts): void {
    if (this.#problems.delete(task) && !this.context.signal.aborted)
      this.context.logger.info({ task }, 'the archive works again');
  }
}
