import { basename } from 'node:path';
import type { Extent } from '../../../src/commitlog/archive/folder.ts';
import { decodeHead, type Head } from '../../../src/commitlog/archive/objects.ts';
import { assert } from '../../../src/errors/flotilla-error.ts';
import type { BucketChange, SimBucket } from '../platform/sim-bucket.ts';
import type { Entry } from './ledger.ts';

/** The life of a log between two recoveries or restores, as the simulation knows it, whatever id the brokers have chosen. */
export interface History {
  readonly name: string;
  /** A history has taken over exactly the earlier epochs of its lineage. Each drill starts a new lineage. */
  readonly lineage: string;
  readonly epoch: number;
  /** The newest applied entry. The other fields describe the state after it. */
  last: Entry | undefined;
  floor: number;
  /** The entry since which the state has referred to archived messages without interruption, or Infinity if it refers to none. */
  archivedSince: number;
}

interface UploadedBase {
  readonly timeMs: number;
  readonly position: number;
  readonly uploadedUs: number;
}

/** What a history has reported as archived. Later uploads do not change it. */
export interface Archived {
  readonly history: History;
  /** The history's folder. */
  readonly prefix: string;
  /** The furthest head. A late upload may have replaced it with an older one. */
  readonly head: Head;
  /** The time of the first base since the latest gap, even if that base has been deleted. */
  readonly firstMs: number;
}

/** Everything that was ever uploaded to one folder. */
interface Folder {
  readonly prefix: string;
  readonly owner: History;
  /** The owner's floor at the first upload. The archive need not have the log below it. */
  readonly firstFloor: number;
  readonly log: Extent[];
  readonly gaps: Extent[];
  readonly bases: Map<string, UploadedBase>;
  reported: { readonly head: Head; readonly gaplessFrom: number } | undefined;
}

interface WatchOptions {
  readonly restoreWindowMs: number;
  /** Whether a disk may run short of space in this run, which is the only excuse for a gap. */
  readonly allowsGaps: boolean;
  historyOf(client: string): History;
}

/** Checks every change of the bucket just before it takes effect (C42, C43, C45). */
export class BucketWatch {
  readonly #bucket: SimBucket;
  readonly #options: WatchOptions;
  readonly #folders = new Map<string, Folder>();

  constructor(bucket: SimBucket, options: WatchOptions) {
    this.#bucket = bucket;
    this.#options = options;
  }

  /** Returns undefined until the history has uploaded a head and, since its latest gap, a base. */
  archived(history: History): Archived | undefined {
    const folder = this.#folderOf(history);
    if (folder?.reported === undefined) return undefined;
    const { head, gaplessFrom } = folder.reported;
    const times = [...folder.bases.values()].flatMap((base) =>
      base.position < gaplessFrom ? [] : base.timeMs,
    );
    return times.length === 0
      ? undefined
      : { history, prefix: folder.prefix, head, firstMs: Math.min(...times) };
  }

  /** Returns a description of the change, for the run's statistics. */
  check({ client, key, data }: BucketChange): string {
    const writer = this.#options.historyOf(client);
    const [cluster, group, id, part = ''] = key.split('/');
    // A leader may mark a folder, and then fail to begin a history in it.
    if (part === 'writable' && data !== undefined) return 'marker uploaded';
    const folder = this.#claim(`${cluster}/${group}/${id}/`, writer);
    const { owner } = folder;
    const action = data === undefined ? 'deletes' : 'writes';
    assert(
      mayChange(writer, owner, { part, isDeletion: data === undefined }),
      `${writer.name} ${action} ${key}, which belongs to ${owner.name} (C45)`,
    );
    if (data === undefined) this.#checkDeletion(writer, key);
    else if (part === 'head') this.#checkHead(folder, decodeHead(key, data));
    else this.#noteUpload(folder, part, key);
    if (data !== undefined) return `${part} uploaded`;
    return `${part} deleted${owner === writer ? '' : ' after a takeover'}`;
  }

  #noteUpload(folder: Folder, part: string, key: string): void {
    const [first = 0, second = 0] = basename(key).split('-').map(Number);
    if (part === 'log' || part === 'gaps') folder[part].push({ end: first, start: second });
    else if (part === 'bases' && !folder.bases.has(key))
      folder.bases.set(key, { timeMs: first, position: second, uploadedUs: this.#bucket.loop.now });
  }

  #claim(prefix: string, writer: History): Folder {
    const known = this.#folders.get(prefix);
    if (known !== undefined) return known;
    assert(this.#folderOf(writer) === undefined, `${writer.name} writes to a second folder, ${prefix} (C45)`);
    const bases = new Map<string, UploadedBase>();
    const folder = {
      prefix,
      owner: writer,
      firstFloor: writer.floor,
      log: [],
      gaps: [],
      bases,
      reported: undefined,
    };
    this.#folders.set(prefix, folder);
    return folder;
  }

  #folderOf(history: History): Folder | undefined {
    return [...this.#folders.values()].find(({ owner }) => owner === history);
  }

  /** Whatever the brokers' clocks show, a base from before the restore window must outlast every deletion. */
  #checkDeletion(writer: History, deleted: string): void {
    const bucket = this.#bucket;
    const folder = this.#folderOf(writer);
    // A successor may have deleted the writer's bases while this request was in flight.
    if (folder !== undefined && bucket.read(`${folder.prefix}superseded`) !== undefined) return;
    const startUs = bucket.loop.now - (this.#options.restoreWindowMs - 1) * 1000;
    const isKept = [...(folder?.bases ?? [])].some(
      ([key, { uploadedUs }]) => uploadedUs <= startUs && key !== deleted && bucket.read(key) !== undefined,
    );
    assert(isKept, `${writer.name} deletes ${deleted}, and has no base from before the restore window (C42)`);
  }

  #checkHead(folder: Folder, head: Head): void {
    let from = head.last.end;
    for (const { start, end } of folder.log.toSorted((a, b) => b.end - a.end))
      if (end >= from) from = Math.min(from, start);
    const followsGap = folder.gaps.some(({ start, end }) => start < from && from <= end);
    const isExcused = from <= folder.firstFloor || (followsGap && this.#options.allowsGaps);
    assert(
      isExcused,
      `${folder.prefix}head reports position ${head.last.end}, past a hole before ${from} (C43)`,
    );
    if (head.last.index >= (folder.reported?.head.last.index ?? 0))
      folder.reported = { head, gaplessFrom: from };
  }
}

function mayChange(writer: History, owner: History, change: { part: string; isDeletion: boolean }): boolean {
  const supersedes = change.part === 'superseded';
  if (writer === owner) return !supersedes;
  const hasTakenOver = writer.lineage === owner.lineage && writer.epoch > owner.epoch;
  return hasTakenOver && (change.isDeletion || supersedes);
}
