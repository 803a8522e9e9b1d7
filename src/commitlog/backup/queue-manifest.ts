import { join } from 'node:path';
import { Writer } from '../../bytes/bytes.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { readWhole, writeWholeDurably } from '../../runtime/disk.ts';
import type { DataDir } from '../format/paths.ts';
import { inspectLog } from '../offline/inspect.ts';
import { queueFilePath } from '../queue-files/queue-file.ts';
import {
  decodeChecked,
  readListing,
  withChecksum,
  writeListing,
  type Listing,
} from '../queue-transfer/wire.ts';

export const manifestName = 'queuemanifest';

/** Lists a backup's queue files, so that verification notices a missing file. */
interface Manifest extends Listing {
  /** The log must reach this index, because the files reflect the sends and deletions up to it (S35). */
  readonly endIndex: number;
}

export function mayHaveQueueFiles(format: number, floorIndex: number): boolean {
  return format >= dataFormats.queueFiles && floorIndex > 0;
}

export function saveManifest({ disk, dir }: DataDir, manifest: Manifest): void {
  const content = withChecksum(writeListing(new Writer().varint(manifest.endIndex), manifest));
  writeWholeDurably(disk, join(dir, manifestName), content);
  disk.syncDirectory(dir);
}

/** @throws FlotillaError DATA_CORRUPT if the backup needs a manifest, and it is missing or damaged */
export function loadManifest(home: DataDir): Manifest {
  const { disk, dir } = home;
  const path = join(dir, manifestName);
  if (disk.exists(path))
    return decodeChecked(readWhole(disk, path), path, (reader) => ({
      endIndex: reader.varint(),
      ...readListing(reader),
    }));
  const { identity, floor } = inspectLog(home);
  if (!mayHaveQueueFiles(identity.format, floor?.index ?? 0))
    return { endIndex: 0, files: [], isComplete: true };
  throw new FlotillaError(
    'DATA_CORRUPT',
    `${path} is missing, which happens if an older release started the backup; \`flotilla backup create\` starts a new generation`,
  );
}

/** Returns the reasons why a backup whose log ends at `lastIndex` does not match its manifest. */
export function manifestProblems(home: DataDir, lastIndex: number): string[] {
  try {
    const { files, endIndex } = loadManifest(home);
    const problems = files
      .filter((file) => !home.disk.exists(queueFilePath(home.dir, file)))
      .map((file) => `the queue file ${queueFilePath('', file)} is missing`);
    if (lastIndex < endIndex)
      problems.push(
        `the first run stopped at entry ${lastIndex} of ${endIndex}; \`flotilla backup create\` resumes it`,
      );
    return problems;
  } catch (error) {
    if (!FlotillaError.is(error, 'DATA_CORRUPT')) throw error;
    return [error.message];
  }
}
