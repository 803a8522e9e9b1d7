import { done, refused, type Outcome } from '../../errors/outcome.ts';
import type { OffsetCommit } from '../../model/classic/queues.ts';
import type { Scheduled } from '../../runtime/clock.ts';
import type { ClusterBackend } from '../backend.ts';
import { detachedLimits } from '../call-limits.ts';
import { commitOffsets } from '../operations/classic-queues.ts';
import { Flusher } from './flusher.ts';

/** How long a commit that no client waits for is held back, so that it shares a log entry with other commits. */
const batchMs = 100;
/** The maximum number of commits in one request. Their commands must fit in a log entry of the smallest segment size. */
const batchMax = 1000;
const waitingMax = 100_000;
/** A commit that fails is not retried, because consumers commit again every 5 s. */
const timeoutMs = 2500;

interface Waiting {
  readonly commit: OffsetCommit;
  readonly listeners: ((outcome: Outcome<null>) => void)[];
}

/** Sends the offset commits of this gateway's classic consumers to one broker group, in order and in batches. */
export class OffsetCommitter {
  readonly #backend: ClusterBackend;
  readonly #brokerGroup: string;
  /** The newest unsent commit for each consumer group and queue. */
  readonly #waiting = new Map<string, Waiting>();
  readonly #flusher = new Flusher(() => this.#send());
  #timer: Scheduled | undefined;

  constructor(backend: ClusterBackend, brokerGroup: string) {
    this.#backend = backend;
    this.#brokerGroup = brokerGroup;
  }

  /** Queues a commit. With a `listener`, sends the commit at once and reports its outcome. */
  add(commit: OffsetCommit, listener?: (outcome: Outcome<null>) => void): void {
    const key = `${commit.topic}/${commit.group}/${commit.queue}`;
    const listeners = this.#waiting.get(key)?.listeners;
    if (listeners === undefined && this.#waiting.size >= waitingMax)
      return listener?.(
        refused('OVERLOADED', 'too many offset commits are pending in this gateway; retry later'),
      );
    this.#waiting.set(key, {
      commit,
      listeners: listener === undefined ? (listeners ?? []) : [...(listeners ?? []), listener],
    });
    if (listener === undefined) this.#timer ??= this.#backend.clock.after(batchMs, () => void this.flush());
    else void this.flush();
  }

  /** Resolves when all commits queued so far have succeeded or failed. */
  flush(): Promise<void> {
    return this.#flusher.flush();
  }

  async #send(): Promise<void> {
    this.#timer?.[Symbol.dispose]();
    this.#timer = undefined;
    const waiting = [...this.#waiting.values()];
    this.#waiting.clear();
    const limits = detachedLimits(this.#backend.clock, timeoutMs);
    for (let at = 0; at < waiting.length; at += batchMax) {
      const batch = waiting.slice(at, at + batchMax);
      const request = { brokerGroup: this.#brokerGroup, commits: batch.map(({ commit }) => commit) };
      const outcome = await this.#backend.call(commitOffsets, request, limits);
      for (const [i, { listeners }] of batch.entries())
        for (const listener of listeners)
          listener(outcome.kind === 'done' ? resultOf(outcome.value[i]) : outcome);
    }
  }
}

function resultOf(problem = ''): Outcome<null> {
  return problem === '' ? done(null) : refused('CHANGE_REFUSED', `the offset was not stored: ${problem}`);
}
