import { setTimeout } from 'node:timers/promises';
import type { Ledger } from './ledger.ts';
import type { DemoClient } from './client.ts';

const TICK_MS = 10;
/** The producer pauses when this many sends are unacknowledged. */
const MAX_IN_FLIGHT = 1000;
const POLL_MS = 100;

interface ProducePlan {
  readonly client: DemoClient;
  /** The send rate in messages per second. */
  readonly rate: number;
  readonly messages: number;
  readonly bodyBytes: () => number;
  readonly signal: AbortSignal;
}

function body(number: number, bytes: number): Buffer {
  return Buffer.from(`${number} `.padEnd(bytes, 'flotilla '));
}

/** Sends at a fixed rate without waiting for responses. Resolves when all sends have finished. */
export async function produce(ledger: Ledger, plan: ProducePlan): Promise<void> {
  const { client, rate, messages, bodyBytes, signal } = plan;
  const pending = new Set<Promise<void>>();
  const send = async (number: number): Promise<void> => {
    const sentAt = performance.now();
    try {
      await client.send({ tag: 'demo', body: body(number, bodyBytes()) });
      ledger.acknowledge(number, sentAt, performance.now());
    } catch {
      ledger.failed += 1;
    }
  };
  const start = performance.now();
  while (ledger.sent < messages && !signal.aborted) {
    const due = Math.min(messages, Math.floor(((performance.now() - start) / 1000) * rate));
    while (ledger.sent < due && pending.size < MAX_IN_FLIGHT) {
      const number = ledger.sent;
      ledger.sent += 1;
      const sending = send(number);
      pending.add(sending);
      void sending.finally(() => pending.delete(sending));
    }
    await setTimeout(TICK_MS);
  }
  await Promise.all(pending);
}

/** Records the messages that the consumers receive, until the signal is aborted. */
export function consume(ledger: Ledger, client: DemoClient, signal: AbortSignal): Promise<void> {
  return client.consume(
    (received) => ledger.consume(Number.parseInt(received.toString('latin1'), 10)),
    signal,
  );
}

/** Waits up to `limitMs` until the consumers have received every message that the broker acknowledged. */
export async function drain(ledger: Ledger, limitMs: number, signal: AbortSignal): Promise<void> {
  const deadline = performance.now() + limitMs;
  while (ledger.lost().length > 0 && performance.now() < deadline) {
    await setTimeout(POLL_MS, undefined, { signal });
  }
}
