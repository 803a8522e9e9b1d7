import { done, unknown, type Outcome } from '../../errors/outcome.ts';
import { ownerOf, type Placement } from '../../model/placement.ts';
import { messageView } from '../../model/message/message-record.ts';
import type { SendRequest, SendResult } from '../../store/api.ts';
import type { ClusterBackend } from '../backend.ts';
import type { CallLimits } from '../call-limits.ts';
import { send } from '../operations/send.ts';
import { slicesInOrder } from '../operations/slices.ts';
import { topicInView } from '../view/topics.ts';

/** The messages of a FIFO send request that go to the same broker group. */
interface Part {
  /** The indexes of the messages in the request. */
  readonly at: number[];
  readonly records: Buffer[];
}

/**
 * The outcome of a send that was split across broker groups and may have succeeded in only some of them. A retry with the same
 * message ids does not duplicate the messages that were stored.
 */
const incomplete = unknown('not all messages were stored; retry with the same message ids');

/**
 * Sends FIFO messages whose queues may belong to different broker groups, with one request per broker group. The messages are
 * therefore not stored atomically.
 */
export async function sendNonAtomic(
  backend: Pick<ClusterBackend, 'view' | 'call'>,
  request: SendRequest,
  limits: CallLimits,
): Promise<Outcome<SendResult>> {
  const { topic, count, timeoutMs, holdMs, checksIds = false } = request;
  const placement = count === 1 ? undefined : topicInView(backend.view, topic)?.placement;
  const parts = placement === undefined ? [] : partsOf(request, placement);
  if (parts.length <= 1) return backend.call(send, request, limits);
  const outcomes = await Promise.all(
    parts.map(({ records }) =>
      backend.call(
        send,
        { topic, records: Buffer.concat(records), count: records.length, timeoutMs, holdMs, checksIds },
        limits,
      ),
    ),
  );
  const stored = outcomes.flatMap((outcome) => (outcome.kind === 'done' ? [outcome.value] : []));
  if (stored.length === outcomes.length) return done(joined(parts, stored));
  const [first] = outcomes;
  return first !== undefined && outcomes.every(({ kind }) => kind === 'refused') ? first : incomplete;
}

/** Merges the results from the broker groups into one result, which lists the messages in the order of the original request. */
function joined(parts: readonly Part[], results: readonly SendResult[]): SendResult {
  const queueIds: number[] = [];
  const queueOffsets: number[] = [];
  for (const [part, result] of results.entries())
    for (const [i, at] of (parts[part]?.at ?? []).entries()) {
      queueIds[at] = result.queueIds[i] ?? 0;
      queueOffsets[at] = result.queueOffsets[i] ?? 0;
    }
  const duplicates = results.flatMap(
    (result, part) => result.duplicates?.map((i) => parts[part]?.at[i] ?? 0) ?? [],
  );
  return duplicates.length === 0 ? { queueIds, queueOffsets } : { queueIds, queueOffsets, duplicates };
}

function partsOf(request: SendRequest, placement: Placement): readonly Part[] {
  const parts = new Map<number, Part>();
  let start = 0;
  for (const [i, slice] of (slicesInOrder(request, placement) ?? []).entries()) {
    const end = start + messageView.bytes(request.records, start);
    const owner = ownerOf(placement, slice);
    const part = parts.get(owner) ?? { at: [], records: [] };
    part.at.push(i);
    part.records.push(request.records.subarray(start, end));
    parts.set(owner, part);
    start = end;
  }
  return [...parts.values()];
}
