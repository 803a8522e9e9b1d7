import { done, type Checked } from '../../../errors/outcome.ts';
import { limits, type PreparedMessages, type Sender } from '../../../gateway/api.ts';
import { packLimits, packRecord } from '../../../model/message/pack/layout.ts';
import type { RecordEncoder } from '../../../model/message/record-encoder.ts';

/** Consecutive messages that are stored by one request, or refused together. */
export interface Batch {
  readonly count: number;
  readonly prepared: Checked<PreparedMessages>;
  /** Set for a message whose producer chose its id. It is sent alone, because a request's first id selects the broker group. */
  readonly hasOwnId?: boolean;
}

/** Takes and validates an encoder's messages. Consecutive messages of one type share a batch, even if they cannot be packed. */
export function takeBatches(encoder: RecordEncoder, sender: Pick<Sender, 'prepareEncoded'>): Batch[] {
  const batches: Batch[] = [];
  let singles: PreparedMessages[] = [];
  let bytes = 0;
  const joinSingles = (): void => {
    const [first] = singles;
    if (first === undefined) return;
    const count = singles.length;
    const records = count === 1 ? first.records : Buffer.concat(singles.map((single) => single.records));
    batches.push({ count, prepared: done({ ...first, count, records }) });
    singles = [];
    bytes = 0;
  };
  for (const encoded of encoder.take()) {
    const prepared = sender.prepareEncoded(encoded, { allowsEmptyBody: true });
    const hasOwnId = 'message' in encoded && encoded.hasOwnId === true;
    if ('pack' in encoded || hasOwnId || prepared.kind === 'refused') {
      joinSingles();
      batches.push({
        count: 'pack' in encoded ? encoded.pack.readUInt32LE(packRecord.count) : 1,
        prepared,
        hasOwnId,
      });
      continue;
    }
    const { types, records } = prepared.value;
    const isFull = singles.length === limits.messagesPerRequest || bytes + records.length > packLimits.bytes;
    if (isFull || singles[0]?.types !== types) joinSingles();
    singles.push(prepared.value);
    bytes += records.length;
  }
  joinSingles();
  return batches;
}
