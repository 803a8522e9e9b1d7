import { endOffsetOf, QueueFileBuilder } from '../../../commitlog/queue-files/file-format.ts';
import type { QueueFile } from '../../../commitlog/queue-files/queue-file.ts';
import type { QueueFiles } from '../../../commitlog/queue-files/queue-files.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { TopicState } from '../../../store/topics/topics.ts';

/**
 * Removes the records beyond the end of each queue. A file from a peer can hold messages that the local log has not
 * received, and a recovery from a lost majority gives their offsets to new messages.
 */
export async function truncateQueueFiles(
  files: QueueFiles,
  topics: { get(name: string): Pick<TopicState, 'maxOffset'> | undefined },
): Promise<void> {
  for (const { topic, queueId } of files.queues()) {
    const end = topics.get(topic)?.maxOffset(queueId) ?? 0;
    for (const file of [...files.list(topic, queueId), ...files.damaged(topic, queueId)]) {
      if (file.end <= end) continue;
      if (file.start < end) await copyStart(files, file, end);
      await files.removeDurably(file);
    }
  }
}

async function copyStart(files: QueueFiles, file: QueueFile, end: number): Promise<void> {
  const builder = new QueueFileBuilder(file);
  try {
    for await (const block of files.records(file))
      for (const { position, record } of block)
        if (endOffsetOf(record, 0) <= end) builder.add(position, record);
  } catch (error) {
    // The records before the damage are kept, and the others are reported as missing.
    if (!FlotillaError.is(error, 'DATA_CORRUPT')) throw error;
  }
  if (builder.bytes > 0) await files.write(builder.finish());
  await files.sync();
}
