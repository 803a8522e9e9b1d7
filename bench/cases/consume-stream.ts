import { setTimeout as sleep } from 'node:timers/promises';
import { waitFor } from '../../chaos/host/wait.ts';
import { toError } from '../../src/errors/flotilla-error.ts';
import type { BenchCase } from '../support/case.ts';
import { StreamConsumer } from '../support/consume-stream.ts';
import { SdkConsumer } from '../support/sdk-consumer.ts';
import { SdkReader } from '../support/sdk-reader.ts';
import { closedLoad } from '../support/load.ts';
import { PackSender } from '../support/packs.ts';
import { target, type CaseResult, type Numbers } from '../support/result.ts';
import type { Rig } from '../support/rig.ts';

const drainMs = 120_000;
const packsInFlight = 4;
/** The maximum number of packs by which the producer may lead the consumer. */
const aheadMax = 16;
const sizes = [
  { bodyBytes: 1024, backlogMessages: 128_000, goal: 40_000 },
  { bodyBytes: 128, backlogMessages: 1_000_000, goal: 150_000 },
];

interface MeasuredConsumer extends Disposable {
  /** The number of messages acknowledged so far. A reader counts the messages that it has read. */
  readonly acknowledged: number;
  /** Set if the consumer has failed. */
  readonly error: unknown;
}

interface Kind {
  readonly name: string;
  readonly start: (
    address: string,
    of: { readonly group: string; readonly topic: string },
  ) => MeasuredConsumer;
}

/** Measures `flotilla.v1.Consume` on the leader, with one consumer that acknowledges whole packs. */
export const consumeStream: BenchCase = {
  name: 'consume-stream',
  title: 'consume stream with whole packs, from a backlog and tailing a producer',
  run: (rig) => measure(rig, { name: 'stream', start: (address, of) => new StreamConsumer(address, of) }),
};

/** Measures consumption through the SDK, with a handler that accesses each body. */
export const sdkConsume: BenchCase = {
  name: 'sdk-consume',
  title: 'TypeScript SDK: consumer.run, from a backlog and tailing a producer',
  run: (rig) => measure(rig, { name: 'sdk', start: (address, of) => new SdkConsumer(address, of) }),
};

/** Measures reading without a consumer group through the SDK, with a loop that accesses each body. */
export const sdkRead: BenchCase = {
  name: 'sdk-read',
  title: 'TypeScript SDK: reader, from a backlog and tailing a producer',
  run: (rig) =>
    measure(rig, { name: 'reader', start: (address, { topic }) => new SdkReader(address, topic) }),
};

/** Returns the number of messages acknowledged so far. Throws if the consumer has failed, so that no caller waits for it. */
function progressOf({ acknowledged, error }: MeasuredConsumer): number {
  if (error !== undefined) throw toError(error);
  return acknowledged;
}

async function measure(rig: Rig, kind: Kind): Promise<readonly CaseResult[]> {
  const results: CaseResult[] = [];
  for (const { bodyBytes, backlogMessages, goal } of sizes) {
    const measured = {
      backlog: await backlog(rig, kind, { bodyBytes, messages: backlogMessages }),
      tail: await tail(rig, kind, bodyBytes),
    };
    for (const [load, numbers] of Object.entries(measured)) {
      const text = `>= ${goal.toLocaleString('en-US')} msg/s at ${bodyBytes} B`;
      const met = target('consume rate', text, (numbers['msg/s'] ?? 0) >= goal);
      const name = `${kind.name}-${load}-${bodyBytes}`;
      results.push({ name, title: `consume ${kind.name}, ${load}, ${bodyBytes} B`, numbers, targets: [met] });
    }
  }
  return results;
}

async function backlog(
  rig: Rig,
  { name, start }: Kind,
  { bodyBytes, messages }: { readonly bodyBytes: number; readonly messages: number },
): Promise<Numbers> {
  const topic = await rig.topic(`${name}-backlog-${bodyBytes}`);
  const address = await rig.leaderAddress();
  await using sender = await PackSender.connect(address, { topic, bodyBytes });
  let stored = 0;
  while (stored < messages)
    stored += (await closedLoad(packsInFlight, 100, () => sender.sendPack())).messages;
  let perSecond = 0;
  const costs = await rig.costs(async () => {
    const startedAt = performance.now();
    using consumer = start(address, { group: `bench-${name}-backlog`, topic });
    await waitFor('the backlog is consumed', async () => progressOf(consumer) >= stored, {
      timeoutMs: drainMs,
    });
    perSecond = (stored * 1000) / (performance.now() - startedAt);
    return stored;
  });
  return { 'msg/s': perSecond, messages: stored, ...costs };
}

async function tail(rig: Rig, { name, start }: Kind, bodyBytes: number): Promise<Numbers> {
  const topic = await rig.topic(`${name}-tail-${bodyBytes}`);
  const address = await rig.leaderAddress();
  await using sender = await PackSender.connect(address, { topic, bodyBytes });
  using consumer = start(address, { group: `bench-${name}-tail`, topic });
  let sent = 0;
  const load = async (ms: number): Promise<unknown> =>
    closedLoad(packsInFlight, ms, async () => {
      while (sent - progressOf(consumer) > aheadMax * 2048) await sleep(1);
      const messages = await sender.sendPack();
      sent += messages;
      return messages;
    });
  await load(rig.measureMs / 4);
  const before = progressOf(consumer);
  const startedAt = performance.now();
  let perSecond = 0;
  const costs = await rig.costs(async () => {
    await load(rig.measureMs);
    const received = progressOf(consumer) - before;
    perSecond = (received * 1000) / (performance.now() - startedAt);
    return Math.max(1, received);
  });
  return { 'msg/s': perSecond, ...costs };
}
