import { assert } from '../../../src/errors/flotilla-error.ts';
import type { Outcome } from '../../../src/errors/outcome.ts';
import type { Operation } from '../../../src/gateway/operations/operation.ts';
import { wallMsAt } from '../platform/sim-clock.ts';
import { Calls } from '../sessions/calls.ts';
import type { SimCluster } from '../world/cluster.ts';
import type { SimNode } from '../world/node.ts';
import { dayMs } from './plan.ts';

export type LiveReplica = NonNullable<SimNode['replica']>;

export const clientName = 'application';
const timeoutMs = 90_000;
const pollMs = 100;
/** The check that a lasting refusal violates. Any other lasting failure violates liveness. */
const checksByCode: Readonly<Record<string, string>> = {
  DATA_CORRUPT: 'C41',
  DISK_FULL: 'C47',
  OVERLOADED: 'C47',
};

/** The cluster of a simulated year, its calendar, and the connection that all clients share. */
export class YearWorld {
  readonly cluster: SimCluster;
  readonly #calls: Calls;
  #skippedMs = 0;

  constructor(cluster: SimCluster) {
    this.cluster = cluster;
    this.#calls = new Calls(cluster, clientName);
  }

  /** The true time, in ms since 1970. */
  get nowMs(): number {
    return wallMsAt(this.cluster.loop.now) + this.#skippedMs;
  }

  get elapsedMs(): number {
    return this.nowMs - wallMsAt(0);
  }

  get day(): number {
    return Math.floor(this.elapsedMs / dayMs);
  }

  /** Advances the clocks of all machines without running the timer ticks in between. */
  skip(ms: number): void {
    const { nodes, trace, loop } = this.cluster;
    this.#skippedMs += ms;
    for (const { hardware, platter } of nodes) {
      hardware.skippedMs = this.#skippedMs;
      platter.names.syncAll();
    }
    trace.line(loop.now, () => `day ${this.day}`);
  }

  sleep(ms: number): Promise<void> {
    return this.#calls.sleep(ms);
  }

  /** Polls until `problem` returns undefined. After the timeout, the run fails with the last problem. */
  async eventually(problem: () => string | undefined | Promise<string | undefined>): Promise<void> {
    const deadlineMs = this.nowMs + timeoutMs;
    for (let text = await problem(); text !== undefined; text = await problem()) {
      assert(this.nowMs < deadlineMs, text);
      await this.sleep(pollMs);
    }
  }

  /** Waits for a leader that serves requests. */
  async leader(): Promise<LiveReplica> {
    const { cluster } = this;
    await this.eventually(() =>
      cluster.leader?.session === undefined ? `no leader is elected: ${cluster.describe()} (I27)` : undefined,
    );
    return cluster.leader?.replica ?? this.leader();
  }

  /** Retries a request until it is done, or refused with one of the `expected` codes. */
  async request<Req, Res>(
    operation: Operation<Req, Res>,
    request: () => Req,
    expected: readonly string[] = [],
  ): Promise<Outcome<Res>> {
    const deadlineMs = this.nowMs + timeoutMs;
    for (;;) {
      const outcome = await this.#calls.attempt(operation, request());
      if (outcome.kind === 'done') return outcome;
      if (outcome.kind === 'refused' && expected.includes(outcome.code)) return outcome;
      const code = outcome.kind === 'refused' ? outcome.code : 'unknown';
      if (code === 'OVERLOADED') this.cluster.effect(`${operation.name} throttled`);
      assert(
        this.nowMs < deadlineMs,
        `${operation.name} keeps failing: ${JSON.stringify(outcome)} (${checksByCode[code] ?? 'I27'})`,
      );
      await this.sleep(pollMs);
    }
  }

  async done<Req, Res>(operation: Operation<Req, Res>, request: Req): Promise<Res> {
    const outcome = await this.request(operation, () => request);
    assert(outcome.kind === 'done', 'a request without expected refusals is retried until it is done');
    return outcome.value;
  }
}
