import { readFileSync, writeFileSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import { writeU64 } from '../../src/bytes/u64.ts';
import { QueueFileBuilder } from '../../src/commitlog/queue-files/file-format.ts';
import type { QueueFile } from '../../src/commitlog/queue-files/queue-file.ts';
import { QueueFiles } from '../../src/commitlog/queue-files/queue-files.ts';
import { messageKind, messageRecord } from '../../src/model/message/message-record.ts';
import { systemDisk } from '../../src/runtime/disk.ts';
import { tempDir } from '../support/temp-dir.ts';

export const orders = { topic: 'orders', queueId: 0 };

export function openFiles(t: ExecutionContext, dir = tempDir(t)): QueueFiles {
  const files = new QueueFiles({ disk: systemDisk, dir, skipFsync: true });
  t.teardown(() => files[Symbol.asyncDispose]());
  return files;
}

/** Writes a file with empty messages for the offsets [from, to). */
export async function addFile(
  files: QueueFiles,
  from: number,
  to: number,
  queue = orders,
): Promise<QueueFile> {
  const builder = new QueueFileBuilder(queue);
  for (let offset = from; offset < to; offset++) {
    const record = Buffer.alloc(messageRecord.fixedBytes);
    record.writeUInt32LE(record.length, messageRecord.bytes);
    record.writeUInt8(messageKind, messageRecord.kind);
    writeU64(record, messageRecord.queueOffset, offset);
    builder.add(offset * record.length, record);
  }
  const encoded = builder.finish();
  await files.write(encoded);
  return encoded.file;
}

export function rangesOf(files: readonly QueueFile[]): string {
  return files.map(({ start, end }) => `${start}-${end}`).join(' ');
}

export function flipLastBit(path: string): void {
  const content = readFileSync(path);
  content.writeUInt8(content.readUInt8(content.length - 1) ^ 1, content.length - 1);
  writeFileSync(path, content);
}
