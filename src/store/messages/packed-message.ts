import { hash } from 'node:crypto';
import { mark } from '../../marks/marks.ts';
import { packParts, packRecord, isPack } from '../../model/message/pack/layout.ts';
import { packedMessageId } from '../../model/message/pack/pack-reader.ts';
import type { SendRequest } from '../api.ts';
import { PackedRecords } from './packed-records.ts';
import { messageView } from '../../model/message/message-record.ts';

/** Returns the pack's messages as concatenated single records, or undefined if the pack is malformed. */
export function unpacked(pack: Buffer): Buffer | undefined {
  if (!isWholePack(pack)) return undefined;
  const records = new PackedRecords(pack);
  return Buffer.concat(Array.from({ length: records.count }, (_, index) => records.record(index)));
}

/**
 * Converts a send request that holds a pack into a request that holds individual messages. A malformed pack is left unchanged, so
 * that validation refuses it.
 */
export function asSingleMessages(request: SendRequest): SendRequest {
  mark('packTakenApart');
  return { ...request, records: unpacked(request.records) ?? request.records };
}

/** Whether the pack is well-formed enough that all its sections lie within the buffer. The gateway also performs this check. */
export function isWholePack(pack: Buffer): boolean {
  if (pack.length < packRecord.fixedBytes || !isPack(pack)) return false;
  const { messages, ends } = packParts(pack, 0);
  return messageView.bytes(pack, 0) === pack.length && messages < ends && ends < pack.length;
}

/** Returns the dedup key that a packed message would have if it were sent individually. */
export function singleIdHash(pack: Buffer, index: number): Buffer {
  const identity = `${messageView.topic(pack, 0)}\0${packedMessageId(pack, index)}`;
  // Converting a string uses the shared pool of small buffers, which a Buffer digest would bypass.
  return Buffer.from(hash('md5', identity, 'binary'), 'binary');
}
