import { QueueFileReader } from '../../../commitlog/queue-files/file-reader.ts';
import type { QueueName } from '../../../commitlog/queue-files/queue-file.ts';
import type { QueueFiles } from '../../../commitlog/queue-files/queue-files.ts';
import type { ConsumeQueues } from '../../../commitlog/queues/consume-queues.ts';
import { storageError } from '../../../runtime/disk-error.ts';
import { toError } from '../../../errors/flotilla-error.ts';
import { mustBeReadable } from '../../../store/sources.ts';
import type { Store } from '../../../store/store.ts';

/** Reads archived messages. Returns undefined if the offset is not archived. */
export type ArchivedRead = (
  queue: QueueName,
  from: number,
  maxUnits: number,
) => ReturnType<QueueFileReader['read']> | undefined;

/**
 * Returns the function that serves reads below the local floor, from a local file if there is one. It fails for a retained message
 * that it cannot read (S30).
 */
export function readerBelowFloor(
  store: Pick<Store, 'state'>,
  files: QueueFiles,
  readArchived: ArchivedRead = () => undefined,
): ConsumeQueues['readBelowFloor'] {
  const reader = new QueueFileReader(files);
  const isRetained = ({ topic, queueId }: QueueName, offset: number): boolean => {
    const state = store.state.topics.get(topic);
    return state !== undefined && mustBeReadable(state, queueId, offset);
  };
  return (queue, indexed, maxUnits) => {
    const { from } = indexed;
    if (maxUnits <= 0 || !isRetained(queue, from)) return indexed;
    try {
      const isLocal = files.find(queue, from) !== undefined;
      const archived = isLocal ? undefined : readArchived(queue, from, maxUnits);
      // A damaged ConsumeQueue entry can point below the floor. The reader of its record reports that damage.
      if (!isLocal && archived === undefined && indexed.count > 0) return indexed;
      const units = archived ?? reader.read(queue, from, maxUnits);
      if (!(units instanceof Promise)) return units;
      return units.catch((error: unknown) => {
        // The file may be damaged, or may have been evicted during the read.
        const moved = archived === undefined ? readArchived(queue, from, maxUnits) : undefined;
        if (moved !== undefined) return moved;
        if (isRetained(queue, from)) throw error;
        return indexed;
      });
    } catch (error) {
      return Promise.reject(
        toError(storageError(error, `the queue files of ${queue.topic} cannot be listed at the moment`)),
      );
    }
  };
}

/** Returns the function that finds the runs of offsets that only the archive holds. */
export function evictedRuns(store: Pick<Store, 'state'>, files: QueueFiles): ConsumeQueues['evictedTo'] {
  return (topic, queueId, from) => {
    const archived = store.state.archive.rangeAt(topic, queueId, from);
    if (archived === undefined) return from;
    try {
      const local = files.list(topic, queueId).find(({ end }) => end > from);
      return Math.max(from, Math.min(archived.to, local?.start ?? Infinity));
    } catch {
      // The read reports that the files cannot be listed.
      return from;
    }
  };
}
