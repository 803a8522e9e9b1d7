import type { AckRequest, AckResult } from '../../store/api.ts';
import { parseHandle, type ReceiptHandle } from '../../store/consumers/handle.ts';
import { continues } from '../../store/leader/leases/ack-runs.ts';
import type { Combiner } from './operation.ts';

/** A longer receipt handle is sent alone, so that one client cannot make a combined request too large. */
const handleCharsMax = 256;

interface SingleAck {
  readonly index: number;
  readonly text: string;
  readonly handle: ReceiptHandle;
}

/**
 * Combines the single acknowledgements of one consumer group and topic. Clients acknowledge a batch from several threads in any
 * order, so the combiner sorts the messages, and sends one entry for each run of consecutive messages that were leased together.
 */
export const ackCombiner: Combiner<AckRequest, AckResult> = {
  keyOf({ group, topic, entries }) {
    const [entry] = entries;
    const isSingle = entry !== undefined && entries.length === 1 && (entry.count ?? 1) === 1;
    return isSingle && entry.handle.length <= handleCharsMax ? `${group} ${topic}` : undefined;
  },

  combine(requests) {
    const [{ group, topic }] = requests;
    const runs: { readonly text: string; readonly handle: ReceiptHandle; count: number }[] = [];
    const positions = requests.map((): number | undefined => undefined);
    sortedAcks(requests).forEach(({ index, text, handle }, position) => {
      positions[index] = position;
      const last = runs.at(-1);
      if (last !== undefined && continues(last, handle)) last.count += 1;
      else runs.push({ text, handle, count: 1 });
    });
    const entries = runs.map(({ text, count }) => ({ handle: text, messageId: '', count }));
    return {
      request: { group, topic, entries },
      resultOf(result, index) {
        const position = positions[index];
        return [position === undefined ? 'invalid' : (result[position] ?? 'invalid')];
      },
    };
  },
};

/** Leaves out malformed receipt handles, which are always invalid. */
function sortedAcks(requests: readonly AckRequest[]): SingleAck[] {
  const acks: SingleAck[] = [];
  requests.forEach(({ entries }, index) => {
    const text = entries[0]?.handle ?? '';
    const handle = parseHandle(text);
    if (handle !== undefined) acks.push({ index, text, handle });
  });
  return acks.sort(({ handle: a }, { handle: b }) => a.queueId - b.queueId || a.offset - b.offset);
}
