import type { ArchiveFolder, QueueObject } from '../../commitlog/archive/folder.ts';
import type { QueueRange } from '../../commitlog/queue-transfer/remote-files.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { ArchiveDeps } from './context.ts';

/** A local file usually corresponds to one object, so a short listing is enough. */
const pageSize = 16;

/**
 * Confirms that the store holds messages, by downloading their objects and verifying the checksums (S75). Replicas divide a queue into
 * files differently, so it compares offsets instead of names. An instance verifies each object once, and serves one eviction.
 */
export class Confirmation {
  /** The objects that have failed their verification. */
  readonly suspects: QueueObject[] = [];
  readonly #deps: Pick<ArchiveDeps, 'store' | 'archives'>;
  readonly #signal: AbortSignal;
  readonly #verified = new Map<string, Promise<void>>();

  constructor(deps: Pick<ArchiveDeps, 'store' | 'archives'>, signal: AbortSignal) {
    this.#deps = deps;
    this.#signal = signal;
  }

  /**
   * Returns false unless the retained part of the range is archived in the broker group's own histories. Another cluster may
   * delete its objects at any time.
   * @throws FlotillaError DATA_CORRUPT if an object is missing or damaged, or the store's error
   */
  async confirm({ topic, queueId, from, to }: QueueRange): Promise<boolean> {
    const { store, archives } = this.#deps;
    const first = store.state.topics.get(topic)?.firstOffset(queueId) ?? 0;
    for (let offset = Math.max(from, first); offset < to;) {
      const archived = store.state.archive.rangeAt(topic, queueId, offset);
      if (archived?.history.isOwned !== true) return false;
      const part = { topic, queueId, from: offset, to: Math.min(to, archived.to) };
      const folder = archives.folderOf(archived.history);
      await this.#requireObjects(folder, part);
      // An upload that was in flight when a share was unmounted can leave its object in the mount point.
      if (
        archived.history.id === store.state.archive.current?.id &&
        (await folder.presence(this.#signal)) === 'absent'
      )
        return false;
      offset = part.to;
    }
    return true;
  }

  async #requireObjects(folder: ArchiveFolder, range: QueueRange): Promise<void> {
    let { from } = range;
    for await (const object of folder.queueObjects(this.#signal, { ...range, after: from, pageSize })) {
      if (object.start > from || object.end <= from) continue;
      await this.#verify(folder, object);
      from = object.end;
      if (from >= range.to) return;
    }
    throw new FlotillaError('DATA_CORRUPT', `no object in ${folder.queuePrefix(range)} holds offset ${from}`);
  }

  #verify(folder: ArchiveFolder, object: QueueObject): Promise<void> {
    const verified =
      this.#verified.get(object.key) ??
      folder.verifyQueueObject(object, this.#signal).catch((error: unknown) => {
        if (FlotillaError.is(error, 'DATA_CORRUPT')) this.suspects.push(object);
        throw error;
      });
    this.#verified.set(object.key, verified);
    return verified;
  }
}
