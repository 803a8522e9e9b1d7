import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';

/** Lists the files below a folder. A running broker may delete any of its folders meanwhile. */
export async function filesIn(folder: string): Promise<string[]> {
  const entries = await readdir(folder, { withFileTypes: true }).catch(() => []);
  const lists = entries.map(async (entry) => {
    const path = join(folder, entry.name);
    return entry.isDirectory() ? filesIn(path) : [path];
  });
  return (await Promise.all(lists)).flat();
}

/** Returns the disk space that a broker's segments and queue files take. */
export async function messageBytes(dataDir: string): Promise<number> {
  const segments = (await filesIn(join(dataDir, 'commitlog'))).filter((path) => /\/\d{20}$/u.test(path));
  let bytes = 0;
  for (const path of [...segments, ...(await filesIn(join(dataDir, 'queues')))])
    bytes += 512 * ((await stat(path).catch(() => undefined))?.blocks ?? 0);
  return bytes;
}
