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
  /** The read rate limit, or 0 to disable the scrubber. */
  readonly bytesPerSecond: number;
  readonly onScrubbed: (bytes: number) => void;
}

/** Repeatedly verifies all queue files until the signal aborts. `QueueFiles.onDamaged` reports the damage. */
export async function scrubQueueFiles(deps: ScrubDeps, signal: AbortSignal): Promise<void> {
  const { clock, files, bytesPerSecond, onScrubbed } = deps;
  if (bytesPerSecond === 0) return;
  let owedMs = 0;
  while (!signal.aborted) {
    for (const file of allFiles(files, signal)) {
      await unlessRefused(files.verify(file));
      const bytes = unlessRefusedSync(() => files.sizeOf(file), 0);
      onScrubbed(bytes);
      owedMs += (Math.max(bytes, fileBytesMin) / bytesPerSecond) * 1000;
      if (owedMs < turnMs) continue;
      await delay(clock, owedMs, signal);
      owedMs = 0;
    }
    await delay(clock, passPauseMs, signal);
  }
}

function* allFiles(files: QueueFiles, signal: AbortSignal): Generator<QueueFile> {
  for (const topic of unlessRefusedSync(() => files.topics(), []))
    for (const { queueId } of unlessRefusedSync(() => files.queues([topic]), []))
      for (const file of files.list(topic, queueId)) {
        if (signal.aborted) return;
        yield file;
      }
}
