import type { Outcome } from '../../errors/outcome.ts';
import type { PullRequest, PullResult } from '../../model/classic/queues.ts';
import type { MessageFilter } from '../../model/filter/message-filter.ts';
import { waitAtMost } from '../../runtime/background-value.ts';
import type { ClusterBackend } from '../backend.ts';
import type { CallLimits } from '../call-limits.ts';
import type { SiblingCall, Siblings } from '../siblings.ts';
import { ClassicUsage } from './classic-usage.ts';
import { ClientReporter } from './client-reporter.ts';
import { Flusher } from './flusher.ts';
import { OffsetCommitter } from './offset-committer.ts';
import { PendingRequests } from './pending-requests.ts';
import type { QuotaLimits } from '../../config/quotas.ts';
import type { ByUser } from '../../model/quotas.ts';

/** Serves a pull from this broker's own replica, or yields undefined if the leader must serve the pull. */
export type LocalPull = (
  request: ByUser<PullRequest>,
  filter: MessageFilter | undefined,
) => Promise<PullResult | undefined> | undefined;

const flushCall: SiblingCall<[], void> = { name: 'flushOffsets' };
/** The pause before the other processes are asked again. A call to a worker that has just ended fails at once. */
const flushRetryMs = 20;
/** A request stops waiting for other processes this long before its deadline, so that a stalled worker does not make it fail. */
const requestReserveMs = 500;

/** The gateway's state for the classic clients of one broker group. */
export interface ClassicGroupState {
  readonly reporter: ClientReporter;
  readonly committer: OffsetCommitter;
}

/** Holds the `ClassicGroupState` of each broker group. A broker normally has classic clients only for its own broker group. */
export class ClassicState {
  readonly requests: PendingRequests;
  readonly usage: ClassicUsage = new ClassicUsage();
  /** The automatic topic creations in flight, by topic. Concurrent sends share one, so that it leaves one audit record. */
  readonly creations = new Map<string, Promise<Outcome<unknown>>>();
  readonly #backend: ClusterBackend;
  readonly #onFailed: (error: unknown) => void;
  readonly #groups = new Map<string, ClassicGroupState>();
  readonly #quotas: QuotaLimits | undefined;
  readonly #siblings: Siblings;
  readonly #siblingFlusher = new Flusher(async () => {
    while (!(await this.#siblings.ask(flushCall)).isComplete && !this.#isClosed)
      await new Promise<void>((resolve) => void this.#backend.clock.after(flushRetryMs, resolve));
  });
  #isClosed = false;

  constructor(
    backend: ClusterBackend,
    onFailed: (error: unknown) => void,
    siblings: Siblings,
    quotas?: QuotaLimits,
  ) {
    this.#siblings = siblings;
    siblings.serve(flushCall, async () => {
      await Promise.all([...this.#groups.values()].map(({ committer }) => committer.flush()));
    });
    this.#quotas = quotas;
    this.requests = new PendingRequests(backend.clock, (brokerGroup) => this.of(brokerGroup).reporter);
    this.#backend = backend;
    this.#onFailed = onFailed;
  }

  of(brokerGroup: string): ClassicGroupState {
    let state = this.#groups.get(brokerGroup);
    if (state === undefined) {
      const limits = { quotas: this.#quotas, usage: this.usage };
      const reporter = new ClientReporter(this.#backend, brokerGroup, this.#onFailed, limits);
      if (this.#isClosed) reporter.close();
      this.#groups.set(
        brokerGroup,
        (state = { reporter, committer: new OffsetCommitter(this.#backend, brokerGroup) }),
      );
    }
    return state;
  }

  /**
   * Resolves when the offset commits that any process of this broker has queued so far have succeeded or failed. It waits for other
   * processes only while the deadline allows.
   */
  async flushOffsets(brokerGroup: string, { deadlineMs }: CallLimits): Promise<void> {
    const own = this.of(brokerGroup).committer.flush();
    if (this.#siblings.exist) {
      const { clock } = this.#backend;
      const waitMs = Math.max(0, deadlineMs - requestReserveMs - clock.monotonicMs());
      await waitAtMost(clock, waitMs, this.#siblingFlusher.flush());
    }
    await own;
  }

  close(): void {
    this.#isClosed = true;
    this.requests.close();
    for (const { reporter, committer } of this.#groups.values()) {
      reporter.close();
      void committer.flush();
    }
  }
}
