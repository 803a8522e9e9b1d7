import type { QueueFile } from '../../../commitlog/queue-files/queue-file.ts';
import type { QueueFiles } from '../../../commitlog/queue-files/queue-files.ts';
import { delay, type Clock } from '../../../runtime/clock.ts';
import { unlessRefused, unlessRefusedSync } from '../../../runtime/disk-error.ts';

const passPauseMs = 600_000;
/** The scrubber pauses when it has read the bytes that its rate allows in this time. */
const turnMs = 250;
/** The rate limit counts a smaller file as this size, because opening it costs more than reading it. */
const fileBytesMin = 128 * 1024;

interface ScrubDeps {
  readonly clock: Clock;
  readonly files: QueueFiles;
  /** The read rate limit. */
  readonly bytesPerSecond: number;
  readonly onScrubbed: (bytes: number) => void;
}

/** Verifies all queue files, and returns the pause before the next pass. `QueueFiles.onDamaged` reports the damage. */
export async function scrubQueueFiles(deps: ScrubDeps, signal: AbortSignal): Promise<number> {
  const { clock, files, bytesPerSecond, onScrubbed } = deps;
  let owedMs = 0;
  for (const file of allFiles(files, signal)) {
    await unlessRefused(files.verify(file));
    const bytes = unlessRefusedSync(() => files.sizeOf(file), 0);
    onScrubbed(bytes);
    owedMs += (Math.max(bytes, fileBytesMin) / bytesPerSecond) * 1000;
    if (owedMs < turnMs) continue;
    await delay(clock, owedMs, signal);
    owedMs = 0;
  }
  return passPauseMs;
}

function* allFiles(files: QueueFiles, signal: AbortSignal): Generator<QueueFile> {
  for (const topic of unlessRefusedSync(() => files.topics(), []))
    for (const { queueId } of unlessRefusedSync(() => files.queues([topic]), []))
      for (const file of files.list(topic, queueId)) {
        if (signal.aborted) return;
        yield file;
      }
}
