import { chmodSync } from 'node:fs';
import { systemDisk, type Disk } from '../../runtime/disk.ts';

/**
 * Returns a `Disk` that creates files which only the owner and the owner's Unix group can read. A backup needs this protection
 * because it contains every message. As a side effect, this function changes the process's umask.
 */
export function privateDisk(): Disk {
  const umask = process.umask(0o027) | 0o027;
  process.umask(umask);
  return {
    ...systemDisk,
    copy(from, to) {
      systemDisk.copy(from, to);
      // Reset the permissions, because a copy inherits them from the source file, which may be read-only or world-readable.
      chmodSync(to, 0o666 & ~umask);
    },
  };
}
