import type { MemberAdmin } from '../../../src/broker/members/member-admin.ts';
import type { Outcome } from '../../../src/errors/outcome.ts';
import type { CallLimits } from '../../../src/gateway/call-limits.ts';
import type { Stream } from '../choices.ts';
import type { SimCluster } from './cluster.ts';
import type { SimNode } from './node.ts';
import { LeaderGuess } from './target.ts';

/** An operator's request to a leader. `node` is the broker that executes it. */
export type OperatorRequest = (
  admin: MemberAdmin,
  limits: CallLimits,
  node: SimNode,
) => Promise<Outcome<unknown>>;
export type ChangeEnd = 'ok' | 'refused' | 'unknown';

const operator = 'operator';
const attemptMs = 800;
const retryMs = 100;
const never = new AbortController().signal;
/** Transient refusals. A retry may succeed, on the same leader or on another. */
const transientCodes: ReadonlySet<string> = new Set(['NOT_LEADER', 'CHANGE_PENDING', 'OVERLOADED']);

/** Sends an operator's requests to the leader and retries until they have an outcome. All membership changes are idempotent. */
export class OperatorLink {
  readonly #cluster: SimCluster;
  readonly #guess: LeaderGuess;
  /** While true, no more attempts are made. */
  stopped = false;

  constructor(cluster: SimCluster, random: Stream) {
    this.#cluster = cluster;
    this.#guess = new LeaderGuess(() => cluster.nodes.map(({ id }) => id), random);
  }

  async send(request: OperatorRequest, timeoutMs: number): Promise<ChangeEnd> {
    const { loop } = this.#cluster;
    const deadlineUs = loop.now + timeoutMs * 1000;
    let unknown = false;
    while (!this.stopped && loop.now < deadlineUs) {
      const outcome = await this.#attempt(this.#guess.get(), request);
      if (outcome?.kind === 'done') return 'ok';
      if (outcome?.kind === 'refused' && !transientCodes.has(outcome.code)) {
        this.#cluster.effect(`operator refused: ${outcome.code}`);
        return unknown ? 'unknown' : 'refused';
      }
      unknown ||= outcome?.kind !== 'refused';
      await this.pause(retryMs);
    }
    return unknown ? 'unknown' : 'refused';
  }

  async pause(ms: number): Promise<void> {
    const { loop } = this.#cluster;
    return new Promise((resolve) => {
      loop.schedule(ms * 1000, undefined, () => {
        loop.touch();
        resolve();
      });
    });
  }

  /** Returns undefined on timeout. As with gRPC, a broker does not start a request that its caller has abandoned. */
  async #attempt(to: string, request: OperatorRequest): Promise<Outcome<unknown> | undefined> {
    const { loop, network } = this.#cluster;
    return new Promise((resolve) => {
      let open = true;
      const finish = (outcome: Outcome<unknown> | undefined): void => {
        if (!open) return;
        open = false;
        timer.run = undefined;
        loop.touch();
        resolve(outcome);
      };
      const timer = loop.schedule(attemptMs * 1000, undefined, () => {
        this.#guess.onTimeout();
        finish(undefined);
      });
      network.transmit(operator, to, () => {
        const node = this.#cluster.node(to);
        node.run(() => {
          const { admin } = node;
          if (!open || admin === undefined) return;
          loop.touch();
          const limits = { deadlineMs: node.clockMs + attemptMs, signal: never };
          request(admin, limits, node).then(
            (outcome) =>
              node.run(() => {
                const hint = node.leaderHint;
                network.transmit(to, operator, () => {
                  this.#guess.onHint(hint);
                  finish(outcome);
                });
              }),
            (error: unknown) => this.#cluster.fail(error),
          );
        });
      });
    });
  }
}
