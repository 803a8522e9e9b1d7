import { packRecord, producerBytes } from '../../model/message/pack/layout.ts';
import { PackReader } from '../../model/message/pack/pack-reader.ts';
import type { BatchInfo } from '../../raft/driver/raft-log.ts';
import { recordKind, recordPrefix } from '../format/layout.ts';
import type { DataDir } from '../format/paths.ts';
import { decodeConfigRecord, decodeTermStartRecord, forEachRecord } from '../format/record.ts';
import { recordsOf } from '../queue-files/file-format.ts';
import { queueFilePath } from '../queue-files/queue-file.ts';
import { listQueueFiles, readBlocks } from './queue-files.ts';
import { walkLog } from './verify.ts';
import { messageView } from '../../model/message/message-record.ts';

export interface DumpOptions {
  /** `from` and `to` are the indexes of the first and last log entry to show. @default all */
  readonly from?: number;
  readonly to?: number;
  /** Shows only messages of this topic, and omits all other records. */
  readonly topic?: string;
  /** Decodes the body and properties of a stored protobuf `Message` for the dump. @default the dump omits bodies and properties */
  readonly contentOf?: ContentOf;
}

type ContentOf = (message: Buffer) => object;

/** A decoded record that can be serialized as JSON. */
export interface DumpedRecord {
  readonly kind: 'message' | 'pack' | 'delayed' | 'half' | 'command' | 'termStart' | 'config' | 'unknown';
  readonly position: number;
  readonly bytes: number;
  readonly fields: Readonly<Record<string, unknown>>;
}
export interface DumpedBatch {
  readonly index: number;
  readonly term: number;
  readonly kind: string;
  readonly position: number;
  readonly bytes: number;
  readonly storeTimestampMs: number;
  readonly records: readonly DumpedRecord[];
}

const messageKinds: ReadonlySet<number> = new Set([
  recordKind.message,
  recordKind.pack,
  recordKind.delayed,
  recordKind.half,
]);

/** Decodes each valid batch in a data directory's log into plain data and passes it to `visit`, in log order. Modifies no file. */
export function dumpLog(home: DataDir, options: DumpOptions, visit: (batch: DumpedBatch) => void): void {
  walkLog(home, (batch) => {
    if (batch.index < (options.from ?? 0) || batch.index > (options.to ?? Infinity)) return;
    const dumped = dumpBatch(batch, options);
    if (options.topic === undefined || dumped.records.length > 0) visit(dumped);
  });
}

/** Decodes the queue files and passes each block to `visit`, queue by queue. @throws FlotillaError DATA_CORRUPT */
export function dumpQueueFiles(
  home: DataDir,
  { topic, contentOf = () => ({}) }: DumpOptions,
  visit: (block: { readonly file: string; readonly records: readonly DumpedRecord[] }) => void,
): void {
  for (const file of listQueueFiles(home)) {
    if (topic !== undefined && file.topic !== topic) continue;
    for (const block of readBlocks(home, file)) {
      const records = recordsOf(block).map(({ record, position }) =>
        dumpRecord(record, position, record.readUInt8(recordPrefix.kind), contentOf),
      );
      visit({ file: queueFilePath('', file), records });
    }
  }
}

/** Decodes a batch into plain data. */
export function dumpBatch(batch: BatchInfo, { topic, contentOf = () => ({}) }: DumpOptions): DumpedBatch {
  const records: DumpedRecord[] = [];
  forEachRecord(batch, (data, at, bytes, kind) => {
    const wanted = topic === undefined || (messageKinds.has(kind) && messageView.topic(data, at) === topic);
    if (wanted) records.push(dumpRecord(data.subarray(at, at + bytes), batch.offset + at, kind, contentOf));
  });
  const { index, term, kind, offset, bytes, storeTimestampMs } = batch;
  return { index, term, kind, position: offset, bytes, storeTimestampMs, records };
}

export function dumpRecord(
  record: Buffer,
  position: number,
  kind: number,
  contentOf: ContentOf,
): DumpedRecord {
  const bytes = record.length;
  switch (kind) {
    case recordKind.message:
      return { kind: 'message', position, bytes, fields: messageFields(record, contentOf) };
    case recordKind.pack:
      return { kind: 'pack', position, bytes, fields: packFields(record, contentOf) };
    case recordKind.delayed: {
      const { queueId: _, queueOffset, ...fields } = messageFields(record, contentOf);
      return { kind: 'delayed', position, bytes, fields: { ...fields, deliveryMs: queueOffset } };
    }
    case recordKind.half: {
      const { queueId: _, queueOffset, ...fields } = messageFields(record, contentOf);
      return { kind: 'half', position, bytes, fields: { ...fields, checkMs: queueOffset } };
    }
    case recordKind.command:
      return { kind: 'command', position, bytes, fields: {} };
    case recordKind.termStart:
      return { kind: 'termStart', position, bytes, fields: { ...decodeTermStartRecord(record) } };
    case recordKind.config:
      return { kind: 'config', position, bytes, fields: { ...decodeConfigRecord(record) } };
    default:
      return { kind: 'unknown', position, bytes, fields: { number: kind } };
  }
}

/** Returns the fields of a pack. `queueOffset` is the offset of the pack's first message. */
function packFields(pack: Buffer, contentOf: ContentOf): Record<string, unknown> {
  const reader = new PackReader(pack);
  return {
    topic: messageView.topic(pack, 0),
    queueId: messageView.queueId(pack, 0),
    queueOffset: messageView.queueOffset(pack, 0),
    messages: pack.readUInt32LE(packRecord.count),
    producer: pack.toString('hex', packRecord.producer, packRecord.producer + producerBytes),
    firstNumber: pack.readUInt32LE(packRecord.firstNumber),
    storeTimestampMs: messageView.storeTimestampMs(pack, 0),
    contents: Array.from({ length: reader.count }, (_, index) => ({
      messageId: reader.messageId(index),
      queueOffset: messageView.queueOffset(pack, 0) + index,
      ...contentOf(reader.message(index)),
    })),
  };
}

function messageFields(record: Buffer, contentOf: ContentOf): Record<string, unknown> {
  return {
    ...contentOf(messageView.message(record, 0)),
    topic: messageView.topic(record, 0),
    queueId: messageView.queueId(record, 0),
    queueOffset: messageView.queueOffset(record, 0),
    messageId: messageView.messageId(record, 0),
    tag: messageView.tag(record, 0),
    storeTimestampMs: messageView.storeTimestampMs(record, 0),
    messageType: messageView.messageType(record, 0),
    bodyMd5: messageView.bodyMd5(record, 0).toString('hex'),
  };
}
