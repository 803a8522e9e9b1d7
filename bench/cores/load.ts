import { setTimeout as sleep } from 'node:timers/promises';
import type { ResourceStack } from '../../src/lifecycle/resource-stack.ts';
import type { LocalBroker } from '../../src/local-cluster/local-cluster.ts';
import type { Transfer } from '../support/transfer.ts';

export const bodyBytes = 1024;
const retryPauseMs = 5;

export interface Turn extends Transfer {
  /** The number of requests that failed. */
  readonly failed?: number;
}

/** Runs a load for about `ms`. A turn starts and ends with nothing in flight, so it includes all the work for its messages. */
export type Run = (ms: number) => Promise<Turn>;

export interface Destination {
  /** The leader. */
  readonly broker: LocalBroker;
  /** A new topic. */
  readonly topic: string;
  /** The duration of the longest turn. */
  readonly measureMs: number;
}

export interface Load {
  readonly title: string;
  /** The lowest acceptable ratio to the baseline's rate, with four workers. */
  readonly goal?: number;
  /** The highest acceptable ratio to the baseline's CPU time per message in the core, with four workers. */
  readonly coreGoal?: number;
  /** Whether the core serves the load even if it has workers. Such a load is not measured with quotas. */
  readonly staysInCore?: boolean;
  open(destination: Destination, resources: ResourceStack): Promise<Run>;
}

/**
 * Repeats each request `inFlight` times concurrently, while `isActive` returns true.
 * @param requests one for each connection. Each resolves with its number of messages, or with 0 if it failed.
 */
export async function repeat(
  requests: readonly (() => Promise<number>)[],
  inFlight: number,
  isActive: (progress: Transfer) => boolean,
): Promise<Turn> {
  const startMs = performance.now();
  let [messages, failed] = [0, 0];
  async function loop(request: () => Promise<number>): Promise<void> {
    while (isActive({ messages, ms: performance.now() - startMs })) {
      const count = await request();
      messages += count;
      if (count > 0) continue;
      failed++;
      await sleep(retryPauseMs);
    }
  }
  await Promise.all(requests.flatMap((request) => Array.from({ length: inFlight }, () => loop(request))));
  return { messages, failed, ms: performance.now() - startMs };
}
