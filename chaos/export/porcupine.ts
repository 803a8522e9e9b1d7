import { Facts } from '../checks/facts.ts';
import type { SendOp } from '../checks/send-op.ts';
import type { HistoryEvent } from '../history/events.ts';
import { placeOf } from './places.ts';

/** One operation for a linearizability checker. Times are in ns. `ret` is null if the end time is unknown. */
interface Operation {
  readonly client: string;
  readonly f: 'append' | 'end' | 'progress' | 'read';
  /** The queue, or `group/queue` for `progress`. Operations with different keys are independent. */
  readonly k: string;
  /** The value for `append`, the first offset for `read`, otherwise null. */
  readonly in: string | number | null;
  readonly call: number;
  /** The queue offset for `append` (null if unknown), the next offset for `end` and `progress`, or all values for `read`. */
  readonly out: number | readonly string[] | null;
  readonly ret: number | null;
}

/**
 * Converts a history to NDJSON for Porcupine (see docs/internals/chaos-checks.md). Sends that certainly failed are omitted. If a response
 * has no queue id, the queue is taken from the replicas. A value that is not stored has the queue "?".
 */
export function* porcupineLines(events: readonly HistoryEvent[]): Generator<string> {
  for (const operation of operationsOf(new Facts(events), events.at(-1)?.t ?? 0))
    yield JSON.stringify(operation);
}

function* operationsOf(facts: Facts, endNs: number): Generator<Operation> {
  for (const op of facts.sends) if (op.outcome !== 'fail') yield* appends(facts, op);
  for (const { queue, end, invokedAt: call, endedAt: ret } of facts.bounds)
    yield { client: 'reader', f: 'end', k: String(queue), in: null, call, out: end, ret };
  for (const { group, queue, next, invokedAt: call, endedAt: ret } of facts.progress)
    yield { client: 'reader', f: 'progress', k: `${group}/${queue}`, in: null, call, out: next, ret };
  // Replicas are read after all sends have ended, so each read sees the complete queue.
  for (const [client, replica] of facts.replicas)
    for (const [queue, { floor, byOffset }] of replica.queues) {
      const out = [...byOffset].sort(([a], [b]) => a - b).map(([, value]) => value);
      yield { client, f: 'read', k: String(queue), in: floor, call: endNs, out, ret: endNs + 1 };
    }
}

function* appends(facts: Facts, op: SendOp): Generator<Operation> {
  const { process: client, values, invokedAt: call, endedAt, waits, at } = op;
  const isOk = op.outcome === 'ok';
  // A delayed or half message is appended at an unknown time after the response to its send.
  const ret = isOk && !waits ? endedAt : null;
  for (const [index, value] of values.entries()) {
    const place = placeOf(facts, value, at[index]);
    const out = isOk ? (place?.offset ?? null) : null;
    yield { client, f: 'append', k: String(place?.queue ?? '?'), in: value, call, out, ret };
  }
}
