import { setTimeout as sleep } from 'node:timers/promises';
import type { LocalBroker } from '../../src/local-cluster/local-cluster.ts';

/** The request succeeded before its timeout. */
export const done = 'done';
/** The client did not write the request, because its window was full. */
export const heldBack = 'held back';
export const timedOut = 'timed out';
/** `done`, `heldBack`, or the reason for a failure. */
export type Outcome = string;

/** The default of RocketMQ's clients. */
export const sendTimeoutMs = 3000;
export const attemptsMax = 3;

export interface Client extends AsyncDisposable {
  /** Resolves after the last attempt, and never rejects. */
  request(): Promise<Outcome>;
  /** How often the broker has closed a connection that should stay open. Undefined if the client does not observe that. */
  readonly disconnects?: number | undefined;
}

export interface Producer {
  readonly broker: LocalBroker;
  readonly topic: string;
  readonly body: Buffer;
  /** How many attempts a client makes that retries by itself. */
  readonly attempts: number;
}

/** @param pauseMs returns the pause before a retry. RocketMQ's classic client makes none. */
export async function withRetries(
  attempts: number,
  attempt: () => Promise<Outcome>,
  pauseMs?: () => number,
): Promise<Outcome> {
  for (let left = attempts - 1; ; left--) {
    const outcome = await attempt();
    if (outcome === done || left === 0) return outcome;
    if (pauseMs !== undefined) await sleep(pauseMs());
  }
}

/** Combines clients into one that uses them in turn. */
export function roundRobin(clients: readonly Client[]): Client {
  let next = 0;
  return {
    request: async () => (await clients[next++ % clients.length]?.request()) ?? 'no client',
    get disconnects() {
      const counts = clients.flatMap(({ disconnects }) => disconnects ?? []);
      return counts.length === 0 ? undefined : counts.reduce((sum, count) => sum + count);
    },
    async [Symbol.asyncDispose]() {
      await Promise.all(clients.map(async (client) => client[Symbol.asyncDispose]()));
    },
  };
}
