import { closeSync, existsSync, fsyncSync, openSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { systemDisk } from '../../runtime/disk.ts';
import { plain } from './dump-format.ts';

/** Checks the value of `--save`, and returns its absolute path. @throws FlotillaError USAGE */
export function requireNewFile(save: string): string {
  const file = resolve(save);
  if (!existsSync(dirname(file)))
    throw new FlotillaError(
      'USAGE',
      `the directory ${dirname(file)} does not exist; create it, or pass another file to --save`,
    );
  if (existsSync(file)) throw new FlotillaError('USAGE', `${save} exists; pass a new file to --save`);
  return file;
}

/** The file gets its name only when it is complete and durable. It is private, because it contains message bodies. */
export function saveDump<T>(file: string, dump: (write: (part: object) => void) => T): T {
  const draft = `${file}.partial`;
  const fd = openSync(draft, 'w', 0o600);
  try {
    const result = dump((part) => writeFileSync(fd, `${JSON.stringify(plain(part))}\n`));
    fsyncSync(fd);
    renameSync(draft, file);
    systemDisk.syncDirectory(dirname(file));
    return result;
  } finally {
    closeSync(fd);
    rmSync(draft, { force: true });
  }
}
