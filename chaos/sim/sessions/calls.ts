import { assert } from '../../../src/errors/flotilla-error.ts';
import { unknown, type Outcome } from '../../../src/errors/outcome.ts';
import type { Operation } from '../../../src/gateway/operations/operation.ts';
import { prepareRequest } from '../../../src/gateway/validate/prepare.ts';
import type { ChangeId } from '../../../src/model/change-ids.ts';
import type { SendRequest } from '../../../src/store/api.ts';
import { MessageStamp } from '../../client/messages.ts';
import type { SimCluster } from '../world/cluster.ts';
import { call } from '../world/rpc.ts';
import { LeaderGuess } from '../world/target.ts';

/** The topic that owns the simulated sessions. */
export const sessionTopic = 'devices';
/** A session expiry that outlasts every jump of the wall clock. */
export const foreverMs = 100 * 365 * 24 * 3_600_000;

interface CallsOptions {
  /** @default the brokers of the group */
  readonly servers?: () => readonly string[];
  readonly attemptMs?: number;
}

/** Sends one simulated client's requests, and lets the client wait for simulated time. */
export class Calls {
  readonly #cluster: SimCluster;
  readonly #client: string;
  readonly #attemptMs: number;
  readonly #guess: LeaderGuess;

  constructor(cluster: SimCluster, client: string, { servers, attemptMs = 2500 }: CallsOptions = {}) {
    this.#attemptMs = attemptMs;
    this.#cluster = cluster;
    this.#client = client;
    this.#guess = new LeaderGuess(
      servers ?? (() => cluster.routed),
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

  attempt<Req, Res>(operation: Operation<Req, Res>, request: Req, change?: ChangeId): Promise<Outcome<Res>> {
    const { loop, network, choices, world } = this.#cluster;
    return new Promise((resolve) => {
      call<Res>(
        { loop, network, choices, server: (id) => world.server(id) },
        {
          client: this.#client,
          to: this.#guess.get(),
          timeoutMs: this.#attemptMs,
          ...(change && { change }),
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

export function sendOf(topic: string, id: string): SendRequest {
  const request = new MessageStamp(topic, 32, { bornMs: 0 }).request([id]);
  const prepared = prepareRequest(request, { namespace: '', nowMs: 0 });
  assert(prepared.ok, 'the simulated message is valid');
  return { topic, records: prepared.records, count: 1 };
}
