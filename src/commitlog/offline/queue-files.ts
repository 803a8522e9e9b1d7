import { FlotillaError } from '../../errors/flotilla-error.ts';
import { isMissingFile } from '../../runtime/disk-error.ts';
import { readWhole } from '../../runtime/disk.ts';
import type { DataDir } from '../format/paths.ts';
import { checkedBlocks } from '../queue-files/file-format.ts';
import { queueFilePath, type QueueFile } from '../queue-files/queue-file.ts';
import { QueueFiles } from '../queue-files/queue-files.ts';
import { bytesOf } from '../queue-transfer/remote-files.ts';
import type { ListedFile } from '../queue-transfer/wire.ts';

export interface QueueFilesReport {
  readonly files: number;
  readonly bytes: number;
  readonly problems: readonly string[];
}

interface QueueSummary {
  readonly topic: string;
  readonly queueId: number;
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly files: number;
  readonly bytes: number;
}

/** Lists the queue files of a data directory or backup, queue by queue. */
export function listQueueFiles(home: DataDir): ListedFile[] {
  const files = new QueueFiles(home);
  return files
    .queues()
    .flatMap(({ topic, queueId }) => files.list(topic, queueId))
    .map((file) => ({ bytes: files.sizeOf(file), ...file }));
}

export function summarizeQueueFiles(home: DataDir): QueueSummary[] {
  const queues = new Map<string, QueueSummary>();
  for (const { topic, queueId, start, end, bytes } of listQueueFiles(home)) {
    const key = `${topic}/${queueId}`;
    const before = queues.get(key) ?? { firstOffset: start, files: 0, bytes: 0 };
    const offsets = { firstOffset: Math.min(start, before.firstOffset), lastOffset: end - 1 };
    queues.set(key, { topic, queueId, ...offsets, files: before.files + 1, bytes: before.bytes + bytes });
  }
  return [...queues.values()];
}

/** Returns a file's verified blocks, or none if a running broker has deleted the file. @throws FlotillaError DATA_CORRUPT */
export function readBlocks({ disk, dir }: DataDir, file: QueueFile): Buffer[] {
  try {
    return checkedBlocks(file, readWhole(disk, queueFilePath(dir, file)));
  } catch (error) {
    if (isMissingFile(error)) return [];
    throw error;
  }
}

/** Verifies every byte of the queue files that exist. */
export function verifyQueueFiles(
  home: DataDir,
  onProgress?: (done: number, of: number) => void,
): QueueFilesReport {
  const files = listQueueFiles(home);
  const problems: string[] = [];
  for (const [done, file] of files.entries()) {
    onProgress?.(done, files.length);
    try {
      readBlocks(home, file);
    } catch (error) {
      if (!FlotillaError.is(error, 'DATA_CORRUPT')) throw error;
      problems.push(error.message);
    }
  }
  return { files: files.length, bytes: bytesOf(files), problems };
}
