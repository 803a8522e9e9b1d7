import { toError } from '../../errors/flotilla-error.ts';
import { archiveProblem, type ArchivedHistory } from '../../model/archive.ts';
import { span } from '../../model/figures.ts';
import { delay } from '../../runtime/clock.ts';
import type { ArchiveDeps } from './context.ts';
import { folderUrl } from './presence.ts';

const intervalMs = 10_000;
const retryMs = 1000;
/** The leader rewrites the head every 10 seconds. The head is stale if it stays the same for this much longer than `archive.interval`. */
const staleMs = 60_000;

/** Checks that a follower sees the store to which the leader uploads, because it needs that store as soon as it leads. */
export class FollowerCheck implements AsyncDisposable {
  readonly #deps: ArchiveDeps;
  readonly #abort = new AbortController();
  readonly #running: Promise<void>;
  #problem: string | undefined;
  #head: { readonly completeMs: number | undefined; readonly sinceMs: number } | undefined;

  constructor(deps: ArchiveDeps) {
    this.#deps = deps;
    this.#running = this.#run();
  }

  get problems(): readonly string[] {
    return this.#problem === undefined ? [] : [`${archiveProblem} ${this.#problem}`];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#abort.abort();
    await this.#running;
  }

  /** The history to which another broker uploads, if this broker has the same URL. */
  get #followed(): ArchivedHistory | undefined {
    const { store, node, settings } = this.#deps;
    const { current } = store.state.archive;
    const { leader } = node.soft;
    const follows = leader !== undefined && leader !== node.options.id;
    return follows && current?.url === settings.url ? current : undefined;
  }

  async #run(): Promise<void> {
    const { clock, settings } = this.#deps;
    const { signal } = this.#abort;
    for (let hasFailed = false; settings.url !== undefined && !signal.aborted;) {
      const history = this.#followed;
      if (history === undefined) this.#head = undefined;
      const problem =
        history &&
        (await this.#check(history).catch((error: unknown) => `cannot be read: ${toError(error).message}`));
      // A single failed request is not worth a report.
      this.#report(hasFailed ? problem : undefined);
      hasFailed = problem !== undefined;
      await delay(clock, hasFailed || history === undefined ? retryMs : intervalMs, signal);
    }
  }

  #report(problem: string | undefined): void {
    if (problem !== undefined && this.#problem === undefined && !this.#abort.signal.aborted)
      this.#deps.logger.warn({ why: problem }, 'this broker cannot use the archive');
    this.#problem = problem;
  }

  async #check(history: ArchivedHistory): Promise<string | undefined> {
    const { clock, archives, settings } = this.#deps;
    const { signal } = this.#abort;
    const folder = archives.folderOf(history);
    const advice =
      'give this broker the same share or bucket as the leader, unless the leader reports a problem too';
    if ((await folder.presence(signal)) === 'absent')
      return `lacks the folder ${folderUrl(history)}; ${advice}`;
    const completeMs = (await folder.readHead(signal))?.completeMs;
    if (this.#head === undefined || this.#head.completeMs !== completeMs)
      this.#head = { completeMs, sinceMs: clock.monotonicMs() };
    const ageMs = clock.monotonicMs() - this.#head.sinceMs;
    return ageMs > settings.intervalMs + staleMs
      ? `has shown no upload in ${folderUrl(history)} for ${span(ageMs)}; ${advice}`
      : undefined;
  }
}
