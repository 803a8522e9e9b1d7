import { isDiskError } from '../../runtime/disk-error.ts';

/** The start of the name under which an object is written before it is renamed. */
export const temporaryPrefix = '.flotilla-tmp-';

/** Whether the name belongs to an unfinished upload or to the file system, and is therefore not part of a key. */
export function isReserved(name: string): boolean {
  return (
    name.startsWith(temporaryPrefix) || /^(?:\.nfs\w{16,}|\.snapshot|\.DS_Store|lost\+found)$/.test(name)
  );
}

/** Throws unless the key names a path inside the store's directory. */
export function checkKey(key: string): void {
  if (key.split('/').some((name) => /^\.{0,2}$|[\\\0]/.test(name) || isReserved(name)))
    throw new Error('the key is not a valid relative path');
}

/** Returns the folder of a key or of another folder. A folder is '' or ends with a slash. */
export function folderOf(key: string): string {
  return key.slice(0, key.lastIndexOf('/', key.length - 2) + 1);
}

export function hasCode(error: unknown, ...codes: readonly string[]): boolean {
  return isDiskError(error) && 'code' in error && codes.some((code) => code === error.code);
}

/** Resolves to undefined if the action fails because its path does not exist. */
export async function unlessMissing<T>(action: Promise<T>): Promise<T | undefined> {
  try {
    return await action;
  } catch (error) {
    if (hasCode(error, 'ENOENT', 'ENOTDIR')) return undefined;
    throw error;
  }
}
