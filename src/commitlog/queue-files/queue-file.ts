import { join } from 'node:path';
import { positionName } from '../format/bytes.ts';
import { paths, topicFolder } from '../format/paths.ts';

export interface QueueName {
  readonly topic: string;
  readonly queueId: number;
}

/** The queue offsets [from, to). */
export interface OffsetRange {
  readonly from: number;
  readonly to: number;
}

/** An immutable file with one queue's records for the offsets [start, end). Files with equal paths have equal content. */
export interface QueueFile extends QueueName {
  readonly name: string;
  readonly start: number;
  readonly end: number;
  /** The newest store time of the file's records, in ms since 1970. */
  readonly timeMs: number;
}

export function queueFileName({ start, end, timeMs }: Pick<QueueFile, 'start' | 'end' | 'timeMs'>): string {
  return [end, start, timeMs].map(positionName).join('-');
}

/** Returns undefined if `name` is not the name of a queue file. */
export function parseQueueFile({ topic, queueId }: QueueName, name: string): QueueFile | undefined {
  const parts = /^0{4}(\d{16})-0{4}(\d{16})-0{4}(\d{16})$/.exec(name);
  if (parts === null) return undefined;
  const [end, start, timeMs] = [Number(parts[1]), Number(parts[2]), Number(parts[3])];
  return start < end ? { topic, queueId, name, start, end, timeMs } : undefined;
}

export function queueFolder(dir: string, { topic, queueId }: QueueName): string {
  return join(paths.queueFiles(dir), topicFolder(topic), String(queueId));
}

export function queueFilePath(dir: string, file: QueueFile): string {
  return join(queueFolder(dir, file), file.name);
}

/** Returns the parts of a range that no file covers, in ascending order. The files must be ordered by name. */
export function uncovered(
  files: readonly Pick<QueueFile, 'start' | 'end'>[],
  { from, to }: OffsetRange,
): OffsetRange[] {
  const gaps: OffsetRange[] = [];
  let lowest = to;
  for (let i = files.length - 1; lowest > from; i--) {
    const { start, end } = files[i] ?? { start: from, end: from };
    if (end < lowest) gaps.push({ from: Math.max(from, end), to: lowest });
    lowest = Math.min(lowest, start);
  }
  return gaps.reverse();
}
