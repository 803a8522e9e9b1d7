/** The kind of a LevelDB error, together with the error's original message. */
interface LevelFailure {
  /**
   * - `held`: another process has the database open.
   * - `damaged`: the files were read and are corrupt.
   * - `disk`: any other error, such as missing permissions, a full disk or no support for locks. The data may be intact.
   */
  readonly kind: 'held' | 'damaged' | 'disk';
  readonly reason: string;
}

/**
 * Matches the LevelDB error messages that indicate that another process holds the database's lock. The code LEVEL_LOCKED is not
 * enough, because LevelDB also returns that code if the file system does not support locks.
 */
const held = /already held by process|Resource temporarily unavailable|Permission denied/;
/** Matches the LevelDB error messages that mean that one of the database's files is missing or is not a regular file. */
const misnamed = /No such file or directory|Not a directory|Is a directory|File name too long/;

export function levelFailure(error: unknown): LevelFailure {
  const { code, reason } = rootCause(error);
  if (code === 'LEVEL_CORRUPTION') return { kind: 'damaged', reason };
  if (code === 'LEVEL_LOCKED' && held.test(reason)) return { kind: 'held', reason };
  if (code === 'LEVEL_IO_ERROR' && misnamed.test(reason)) return { kind: 'damaged', reason };
  return { kind: 'disk', reason };
}

/** Returns the code and message of the innermost cause, because the `level` package wraps LevelDB's errors in errors of its own. */
function rootCause(error: unknown): { readonly code: unknown; readonly reason: string } {
  if (!(error instanceof Error)) return { code: undefined, reason: String(error) };
  if (error.cause !== undefined) return rootCause(error.cause);
  return { code: 'code' in error ? error.code : undefined, reason: error.message };
}
