import { unknown, type Outcome } from '../../../src/errors/outcome.ts';
import type { Operation } from '../../../src/gateway/operations/operation.ts';
import type { SimCluster } from '../world/cluster.ts';
import { call } from '../world/rpc.ts';
import { LeaderGuess } from '../world/target.ts';

/** The topic that owns the simulated sessions. */
export const sessionTopic = 'devices';
/** A session expiry that outlasts every jump of the wall clock. */
export const foreverMs = 100 * 365 * 24 * 3_600_000;

const attemptMs = 2500;

/** Sends one simulated client's requests, and lets the client wait for simulated time. */
export class Calls {
  readonly #cluster: SimCluster;
  readonly #client: string;
  readonly #guess: LeaderGuess;

  constructor(cluster: SimCluster, client: string) {
    this.#cluster = cluster;
    this.#client = client;
    this.#guess = new LeaderGuess(
      () => cluster.nodes.map(({ id }) => id),
      cluster.choices.stream(`target of ${client}`),
    );
  }

  /**
   * Retries until the request is done, so an attempt that timed out may still arrive after its retry.
   * @param request builds each attempt's request, because the leader takes ownership of its buffers
   */
  async done<Req, Res>(operation: Operation<Req, Res>, request: () => Req): Promise<Res> {
    for (;;) {
      const result = await this.attempt(operation, request());
      if (result.kind === 'done') return result.value;
      await this.sleep(30);
    }
  }

  attempt<Req, Res>(operation: Operation<Req, Res>, request: Req): Promise<Outcome<Res>> {
    const { loop, network, choices, world } = this.#cluster;
    return new Promise((resolve) => {
      call<Res>(
        { loop, network, choices, server: (id) => world.server(id) },
        {
          client: this.#client,
          to: this.#guess.get(),
          timeoutMs: attemptMs,
          request: (leader, reply) => leader.run(operation, request, reply),
        },
        (end) => {
          loop.touch();
          if (end.kind === 'response' && end.outcome.kind === 'done') return resolve(end.outcome);
          this.#guess.onHint(end.kind === 'response' ? end.hint : undefined);
          return resolve(end.kind === 'response' ? end.outcome : unknown('the attempt timed out'));
        },
      );
    });
  }

  sleep(ms: number): Promise<void> {
    const { loop } = this.#cluster;
    return new Promise((resolve) => {
      loop.schedule(ms * 1000, undefined, () => {
        loop.touch();
        resolve();
      });
    });
  }
}
