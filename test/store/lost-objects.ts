import { ok } from 'node:assert';
import { FlotillaError } from '../../src/errors/flotilla-error.ts';
import { archiveUnavailable } from '../../src/model/backup/archive.ts';
import type { Delivery, ReceiveRequest } from '../../src/store/api.ts';
import { ack, keys, start, tick } from './selectors/support.ts';
import { bodyOf, receiveRequest, type World } from './support.ts';

export type Span = readonly [from: number, to: number];

/** Archives all messages. The returned set holds the lost objects, and the store is down while it holds 'down'. */
export function lose({ queues }: World, ...faults: readonly (Span | 'down')[]): Set<Span | 'down'> {
  const lost = new Set(faults);
  const read = queues.read.bind(queues);
  const end = queues.maxOffset(keys.topic, 0);
  queues.evictedTo = (_topic, _queueId, from) => Math.max(from, end);
  queues.read = async (topic, queueId, from, maxUnits) => {
    if (lost.has('down') && from < end) throw archiveUnavailable('connection refused');
    const next = [...lost].filter((span) => span !== 'down').find(([, to]) => to > from);
    if (next !== undefined && next[0] <= from)
      throw new FlotillaError('DATA_CORRUPT', 'missing', { details: { unreadableTo: next[1] } });
    return read(topic, queueId, from, Math.min(maxUnits, (next?.[0] ?? Infinity) - from));
  };
  return lost;
}

/** Receives for some seconds, and returns the deliveries. */
export async function poll(
  world: World,
  request: () => ReceiveRequest,
  seconds: number,
): Promise<Delivery[]> {
  const deliveries: Delivery[] = [];
  for (const untilMs = world.nowMs + seconds * 1000; world.nowMs < untilMs;) {
    const outcomes = start(world, { ...request(), pollMs: 1000 });
    await world.settle();
    while (outcomes.length === 0) await tick(world, 500);
    deliveries.push(...outcomes.flatMap((outcome) => (outcome.kind === 'done' ? outcome.value : [])));
  }
  return deliveries;
}

/** Consumes for some seconds, and returns the bodies. Every delivery must be a first attempt. */
export async function consume(
  world: World,
  change: Partial<ReceiveRequest> = {},
  seconds = 8,
): Promise<string> {
  const deliveries = await poll(world, () => receiveRequest({ ...change, invisibleMs: 600_000 }), seconds);
  for (const { handle } of deliveries) await ack(world, handle);
  ok(deliveries.every(({ attempt }) => attempt === 1));
  return deliveries.map(({ record }) => bodyOf(record)).join('');
}
