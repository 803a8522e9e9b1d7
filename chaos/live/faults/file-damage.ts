import { readFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { consumeQueueUnit } from '../../../src/commitlog/format/layout.ts';
import { listSegments } from '../../../src/commitlog/format/paths.ts';
import { systemDisk } from '../../../src/runtime/disk.ts';
import type { RunRandom } from '../../history/random.ts';
import { flipBit } from '../../host/disk/damage.ts';
import { filesIn } from '../watch/data-files.ts';

interface FileKind {
  /** Matches paths relative to the data directory. */
  readonly pattern: RegExp;
  /** Returns a range of bytes that the broker depends on. @default the whole file */
  readonly used?: (size: number) => readonly [from: number, bytes: number];
}

const slotHeader = (): [number, number] => [0, 20];

/** The kinds of files in a data directory. Segments have their own faults, and the other files hold no data. */
const fileKinds = {
  identity: { pattern: /^identity$/u },
  hardstate: { pattern: /^hardstate$/u, used: slotHeader },
  flushmark: { pattern: /^flushmark$/u, used: slotHeader },
  floor: { pattern: /^floor$/u, used: slotHeader },
  lock: { pattern: /^lock$/u },
  kernellock: { pattern: /^kernellock\/MANIFEST-/u },
  snapshot: { pattern: /^commitlog\/state-\d+$/u },
  'segment index': { pattern: /^commitlog\/\d+\.index$/u },
  'queue file': { pattern: /^queues\/.*\/[\d-]+$/u },
  'message index': { pattern: /^messageindex\/\d+$/u },
  checkpoint: { pattern: /^state\/MANIFEST-/u },
  ConsumeQueue: {
    pattern: /^consumequeue\/.*\/\d{20}$/u,
    used: (size) => [size - consumeQueueUnit.bytes, consumeQueueUnit.bytes],
  },
} as const satisfies Record<string, FileKind>;

export type FileKindName = keyof typeof fileKinds;

/** The kinds that a restarted broker repairs without rebuilding its state, which would hide the other repairs. */
export const scrubbedKinds: readonly FileKindName[] = [
  'hardstate',
  'flushmark',
  'floor',
  'lock',
  'kernellock',
  'snapshot',
  'segment index',
  'queue file',
  'message index',
  'ConsumeQueue',
];

export interface DamagedFile {
  readonly kind: FileKindName;
  readonly path: string;
  /** Whether the broker has repaired the file, or no longer has or needs the damaged bytes. */
  isResolved(): Promise<boolean>;
}

/** Flips a bit in every snapshot and in one file of each other kind. Omits the kinds of which the directory has no file. */
export async function damageFiles(
  dataDir: string,
  kinds: readonly FileKindName[],
  random: RunRandom,
): Promise<DamagedFile[]> {
  const all = (await filesIn(dataDir)).map((path) => relative(dataDir, path)).toSorted();
  const damaged: DamagedFile[] = [];
  for (const kind of kinds) {
    const paths = all
      .filter((name) => fileKinds[kind].pattern.test(name))
      .map((name) => join(dataDir, name))
      .filter((path) => systemDisk.size(path) > 0);
    for (const path of kind === 'snapshot' || paths.length === 0 ? paths : [random.pick(paths)])
      damaged.push(await damage(dataDir, kind, path, random));
  }
  return damaged;
}

async function damage(
  dir: string,
  kind: FileKindName,
  path: string,
  random: RunRandom,
): Promise<DamagedFile> {
  const { used }: FileKind = fileKinds[kind];
  const before = await readFile(path);
  const [from, bytes] = used?.(before.length) ?? [0, before.length];
  await flipBit(path, from + random.below(bytes)).inject();
  const read = async (): Promise<Buffer> => (await readFile(path)).subarray(from, from + bytes);
  const wrong = await read();
  const isObsolete = (): boolean =>
    kind === 'ConsumeQueue' &&
    before.readBigUInt64LE(from) < (listSegments({ disk: systemDisk, dir })[0] ?? 0);
  return {
    kind,
    path,
    isResolved: async () => isObsolete() || !wrong.equals(await read().catch(() => Buffer.alloc(0))),
  };
}
