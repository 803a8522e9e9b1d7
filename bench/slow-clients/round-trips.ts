import { setTimeout as sleep } from 'node:timers/promises';
import { connect, type Hooks } from '../../src/client/index.ts';
import { toError } from '../../src/errors/flotilla-error.ts';

export interface RoundTrips {
  /** The duration of each successful round trip, in ascending order. */
  readonly durationsMs: readonly number[];
  readonly errors: readonly string[];
}

const pauseMs = 250;

const report = (text: string): void =>
  console.log(`${Math.round(process.uptime())} s: small messages: ${text}`);
const hooks: Hooks = {
  disconnected: ({ reason }) => report(`disconnected: ${reason}`),
  repeated: ({ call, reason }) => report(`retrying ${call}: ${reason}`),
};

/** Sends, receives and acknowledges one message at a time with the SDK's defaults, until the signal aborts. */
export async function roundTrips(
  address: string,
  topic: string,
  body: Buffer,
  signal: AbortSignal,
): Promise<RoundTrips> {
  const durationsMs: number[] = [];
  const errors: string[] = [];
  const flotilla = await connect({ addresses: address, wait: false, hooks });
  const consumer = flotilla.consumer(topic, { group: topic });
  while (!signal.aborted) {
    const startedAt = performance.now();
    try {
      await flotilla.send(topic, body, { signal });
      const [message] = await consumer.receive({ max: 1, waitMs: 10_000, signal });
      if (message === undefined) throw new Error('no delivery within 10 s');
      await message.ack();
      durationsMs.push(Math.round(performance.now() - startedAt));
    } catch (error) {
      if (signal.reason === undefined) errors.push(toError(error).message);
    }
    await sleep(pauseMs);
  }
  await flotilla.close({ drainMs: 0 }).catch(() => undefined);
  return { durationsMs: durationsMs.sort((a, b) => a - b), errors };
}
