import { randomBytes, randomUUID } from 'node:crypto';
import type { Flotilla } from '../../src/client/index.ts';
import { TransferMeter, type Limits, type Transfer } from './transfer.ts';

/** A topic whose messages all have the same body size. */
export interface SizedTopic {
  readonly name: string;
  readonly bodyBytes: number;
}

/** How long a consumer may exceed its time limit before it counts as stalled. */
const stallMs = 60_000;

/** Sends with `sendAll`. The measured time ends with the last acknowledgement. */
export async function sendMessages(flotilla: Flotilla, topic: SizedTopic, limits: Limits): Promise<Transfer> {
  const body = randomBytes(topic.bodyBytes);
  const meter = new TransferMeter(limits);
  function* bodies(): Generator<Buffer> {
    do yield body;
    while (!meter.count());
  }
  const startedAt = performance.now();
  const messages = await flotilla.sendAll(topic.name, bodies());
  return { messages, ms: performance.now() - startedAt };
}

/** Reads a backlog from its oldest message with a `reader`, and accesses each body. */
export async function readBacklog(flotilla: Flotilla, topic: SizedTopic, limits: Limits): Promise<Transfer> {
  const meter = new TransferMeter(limits);
  await using reader = flotilla.reader(topic.name);
  for await (const { value } of reader) {
    if (value.length !== topic.bodyBytes) throw wrongSize(topic, value);
    if (meter.count()) break;
  }
  return meter.result;
}

/** Reads a backlog like `readBacklog`, but with `reader.batches()`. */
export async function readBatches(flotilla: Flotilla, topic: SizedTopic, limits: Limits): Promise<Transfer> {
  const meter = new TransferMeter(limits);
  await using reader = flotilla.reader(topic.name);
  for await (const batch of reader.batches())
    for (const { value } of batch) {
      if (value.length !== topic.bodyBytes) throw wrongSize(topic, value);
      if (meter.count()) return meter.result;
    }
  return meter.result;
}

/** Consumes a backlog with `consumer.run` in a new consumer group, and accesses each body. */
export async function consumeBacklog(
  flotilla: Flotilla,
  topic: SizedTopic,
  limits: Limits,
  handler: 'sync' | 'async' = 'sync',
): Promise<Transfer> {
  const meter = new TransferMeter(limits);
  const stop = new AbortController();
  const timer = setTimeout(() => stop.abort(), limits.ms + stallMs);
  let error: Error | undefined;
  try {
    await using consumer = flotilla.consumer(topic.name, {
      group: `bench-${randomUUID()}`,
      signal: stop.signal,
    });
    const handle = ({ value }: { readonly value: Buffer }): void => {
      // Throwing here would only cause a redelivery.
      if (value.length !== topic.bodyBytes) error ??= wrongSize(topic, value);
      if (meter.count()) stop.abort();
    };
    await consumer.run(
      handler === 'sync' ? handle : async (message) => handle(await Promise.resolve(message)),
    );
  } finally {
    clearTimeout(timer);
  }
  if (error !== undefined) throw error;
  return meter.result;
}

function wrongSize({ name, bodyBytes }: SizedTopic, body: Buffer): Error {
  return new Error(`a message in ${name} has ${body.length} bytes instead of ${bodyBytes}`);
}
