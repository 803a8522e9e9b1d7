import type { Logger } from 'pino';
import { filter, firstValueFrom, of, timeout, timer } from 'rxjs';
import type { BrokerConfig } from '../config/types.ts';
import type { Front } from '../fronts/front.ts';
import type { WatchClient } from '../gateway/view/watch-client.ts';
import type { Replica } from './replica/replica.ts';

const checkMs = 100;

interface DrainDeps {
  readonly replica: Pick<Replica, 'node' | 'handOver'>;
  readonly fronts: readonly Pick<Front, 'hasPinnedClients'>[];
  readonly watch: Pick<WatchClient, 'state'>;
  readonly logger: Logger;
}

/**
 * Moves clients away from a broker that is about to stop. Classic clients leave a broker only at their periodic route refresh,
 * which no response can trigger. The broker therefore registers as drained, and keeps forwarding their requests in the meantime.
 * Unlike `flotilla cluster drain`, this stores nothing, so the broker is back in the routes after its restart.
 */
export class ShutdownDrain {
  readonly #self: Pick<BrokerConfig, 'group' | 'name'>;
  readonly #deps: DrainDeps;
  #hasStarted = false;

  constructor(self: Pick<BrokerConfig, 'group' | 'name'>, deps: DrainDeps) {
    this.#self = self;
    this.#deps = deps;
  }

  get hasStarted(): boolean {
    return this.#hasStarted;
  }

  /** Resolves after `timeoutMs`, or as soon as no client would benefit from a longer wait. */
  async run(timeoutMs: number): Promise<void> {
    const { replica, logger } = this.#deps;
    if (timeoutMs === 0 || !this.#shouldWait()) return;
    this.#hasStarted = true;
    logger.info(
      { drainTimeoutMs: timeoutMs },
      'waiting for classic clients to refresh their routes and move to other brokers',
    );
    const over = timer(0, checkMs).pipe(
      filter(() => !this.#shouldWait()),
      timeout({ first: timeoutMs, with: () => of(0) }),
    );
    await Promise.all([replica.handOver(), firstValueFrom(over)]);
  }

  /** Clients can move only if a NameServer offers them another broker, and the broker group keeps its majority without this one. */
  #shouldWait(): boolean {
    const { replica, fronts, watch } = this.#deps;
    const { view, reachable } = watch.state;
    const brokers = view.groups.find(({ name }) => name === this.#self.group)?.brokers ?? [];
    const others = brokers.filter(({ name, live }) => live && name !== this.#self.name);
    const voters = replica.node.config.members.filter(({ role }) => role === 'voter');
    const remaining = voters.filter(({ id }) => others.some(({ name }) => name === id));
    return (
      reachable &&
      remaining.length > voters.length / 2 &&
      others.some(({ drained }) => drained !== true) &&
      fronts.some((front) => front.hasPinnedClients?.() === true)
    );
  }
}
