import { paths, type DataDir } from '../../commitlog/format/paths.ts';
import type { BrokerConfig } from '../../config/types.ts';
import type { BrokerGroupInfo } from '../../model/cluster.ts';
import {
  abandonedMemberProblem,
  abandonedProblem,
  archiveCheckPending,
  rejoinSteps,
} from '../../model/lineage.ts';
import type { CoreStatus } from '../../raft/core/status.ts';
import { writeWholeDurably } from '../../runtime/disk.ts';
import { idleHeadMs } from '../archive/log-uploader.ts';
import { ownAddresses } from '../discovery.ts';
import type { LineageDeps } from './bootstrap.ts';
import { rehearsalAdvice } from './copies.ts';
import type { HistoryState } from './surroundings.ts';
import { Tasks } from '../../runtime/tasks.ts';

const checkMs = 1000;
/** A probe is renewed this often, because it affects the leader only for `idleHeadMs`. */
const probeMs = 60_000;
/** A probed leader rewrites its history's head at least every 10 s, so it counts as stopped after this long. */
const quietMs = 15_000;
/** A head of this age needs no watching, even if the store's clock is somewhat wrong. */
const staleMs = 900_000;

export interface WatchDeps extends LineageDeps {
  readonly home: DataDir;
  readonly onFatal: (error: Error) => void;
  readonly status: () => Pick<CoreStatus, 'term' | 'leader' | 'aloneRefusal'>;
  /** The broker group as a NameServer lists it now. */
  readonly listing: () => BrokerGroupInfo | undefined;
  /** The URL and the id of the history that the local log is archived to. */
  readonly archive: () => { readonly url: string | undefined; readonly id: string | undefined };
}

/**
 * Finds out whether a broker without a leader has really lost its broker group, and so may recover it (R72). Instead, the group may
 * have been restored without this broker, or this broker may run on a copy of a disk while the group is alive.
 */
export class LineageWatch implements Disposable {
  readonly #config: BrokerConfig;
  readonly #deps: WatchDeps;
  readonly #tasks: Tasks;
  #isAbandoned: boolean;
  /** A leader never replicates to a copy whose original is running. */
  #hasHadLeader = false;
  #histories: readonly HistoryState[] | undefined;
  /** The newest head's time, when this broker first and last saw it, and whether it had seen an earlier one. */
  #head: { writtenMs: number; sinceMs: number; seenMs: number; hasChanged: boolean } | undefined;
  /** When the first and the last of the consecutive successful probes were written. */
  #probes: { readonly firstMs: number; readonly lastMs: number } | undefined;

  constructor(config: BrokerConfig, deps: WatchDeps) {
    this.#config = config;
    this.#deps = deps;
    this.#isAbandoned = deps.home.disk.exists(paths.abandoned(deps.home.dir));
    if (config.archive?.url === undefined) this.#histories = [];
    this.#tasks = new Tasks(deps);
    this.#tasks.every(checkMs, { name: 'the lineage check', run: () => void this.check() });
    // A slow archive must not delay the check above.
    this.#tasks.every(checkMs, {
      name: 'the lineage check of the archive',
      run: () => (this.check() ? this.#readArchive() : undefined),
    });
  }

  /** Describes the problem and its remedy if the broker group has continued without this broker. */
  get problem(): string | undefined {
    if (!this.#isAbandoned) return undefined;
    const { name, group, dataDir: dir } = this.#config;
    return `${abandonedProblem}; ${rejoinSteps({ name, group, dir, address: ownAddresses(this.#config).peerAddress })}`;
  }

  /** The archive that a recovery on this broker takes over. A broker never takes over an archive that it is not configured with. */
  get takenArchive(): string | undefined {
    const url = this.#config.archive?.url;
    const logged = this.#deps.archive().url;
    // A broker that restarted without a leader may not have applied the entry that names the archive.
    return logged === url || (logged === undefined && this.#histories?.length !== 0) ? url : undefined;
  }

  /** Returns why the broker group should not be recovered on this broker. */
  recoveryProblem(): string | undefined {
    if (this.#isAbandoned) return abandonedMemberProblem;
    if (this.#hasHadLeader) return undefined;
    const next = `${rehearsalAdvice}; in a real disaster, stop the old brokers first, or pass --force`;
    const leader = this.#deps.listing()?.leader ?? this.#config.name;
    if (leader !== this.#config.name)
      return `the broker group is still running: a NameServer lists "${leader}" as its leader; ${next}`;
    return this.#writerProblem(next);
  }

  #writerProblem(next: string): string | undefined {
    if (this.#histories === undefined) return archiveCheckPending;
    const head = this.#head;
    if (head === undefined) return undefined;
    // Without a probe, an idle leader may not write for `idleHeadMs`.
    const dueMs = Math.min(
      head.sinceMs + idleHeadMs,
      Math.max(head.sinceMs, this.#probes?.firstMs ?? Infinity),
    );
    if (head.seenMs - dueMs >= quietMs) return undefined;
    if (head.hasChanged && head.seenMs - head.sinceMs < quietMs)
      return `the broker group is still running: its leader wrote to ${this.#config.archive?.url} in the last ${quietMs / 1000} s; ${next}`;
    return this.#deps.clock.wallMs() - head.writtenMs < staleMs ? archiveCheckPending : undefined;
  }

  /** Compares the Raft state with the NameServer's listing. Returns whether this broker is a member without a leader. */
  check(): boolean {
    const { term, leader, aloneRefusal } = this.#deps.status();
    if (leader !== undefined && aloneRefusal === 'leaderHeard') {
      this.#hasHadLeader = true;
      this.#setAbandoned(false);
      return false;
    }
    if (term === 0 || aloneRefusal === 'notMember') return false;
    const listed = this.#deps.listing();
    if (listed !== undefined && listed.term > term && listed.members?.includes(this.#config.name) === false)
      this.#setAbandoned(true);
    return !this.#isAbandoned;
  }

  [Symbol.dispose](): void {
    this.#tasks.stop();
  }

  async #readArchive(): Promise<void> {
    const histories = await this.#deps.surroundings.histories();
    if (!(histories instanceof Error)) await this.#probe(histories);
    // An archive that was lost with the other brokers must not prevent the recovery.
    this.#onHistories(histories instanceof Error ? [] : histories);
  }

  async #probe(histories: readonly HistoryState[]): Promise<void> {
    const { clock, surroundings } = this.#deps;
    const ids = histories.filter(({ writtenMs }) => writtenMs !== undefined).map(({ id }) => id);
    const ageMs = clock.monotonicMs() - (this.#probes?.lastMs ?? -Infinity);
    if (this.#hasHadLeader || this.#tasks.signal.aborted || ids.length === 0 || ageMs < probeMs) return;
    if (ageMs >= idleHeadMs) this.#probes = undefined;
    const isStored = await surroundings.probe(ids);
    const lastMs = clock.monotonicMs();
    this.#probes = isStored ? { firstMs: this.#probes?.firstMs ?? lastMs, lastMs } : undefined;
  }

  #onHistories(histories: readonly HistoryState[]): void {
    if (this.#tasks.signal.aborted) return;
    this.#histories = histories;
    const seenMs = this.#deps.clock.monotonicMs();
    const writtenMs = Math.max(0, ...histories.flatMap((each) => each.writtenMs ?? []));
    if (writtenMs > (this.#head?.writtenMs ?? 0))
      this.#head = { writtenMs, sinceMs: seenMs, seenMs, hasChanged: this.#head !== undefined };
    else if (this.#head !== undefined) this.#head.seenMs = seenMs;
    const own = histories.find(({ id }) => id === this.#deps.archive().id);
    // An outdated broker may be about to enter the new epoch with its data (R65).
    if (own?.isSuperseded === true && this.#deps.status().aloneRefusal === undefined)
      this.#setAbandoned(true);
  }

  /** The finding is stored, because the disaster that prompts a failover may also take the NameServers and the archive. */
  #setAbandoned(isAbandoned: boolean): void {
    if (isAbandoned === this.#isAbandoned) return;
    this.#isAbandoned = isAbandoned;
    const { home, logger } = this.#deps;
    const path = paths.abandoned(home.dir);
    if (this.problem !== undefined) logger.warn({}, this.problem);
    try {
      if (isAbandoned) writeWholeDurably(home.disk, path, Buffer.alloc(0));
      else home.disk.remove(path);
      home.disk.syncDirectory(home.dir);
    } catch (error) {
      logger.warn({ err: error }, `could not update ${path}`);
    }
  }
}
