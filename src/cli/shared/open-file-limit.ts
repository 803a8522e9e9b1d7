import { FlotillaError } from '../../errors/flotilla-error.ts';
import { openFiles, openFilesWanted } from '../../runtime/open-files.ts';

/** Node.js opens hundreds of modules at once while it loads the program, but always fewer than this. */
const loaderFilesMax = 1024;

export const raiseLimitAdvice =
  'raise the hard limit with LimitNOFILE= in systemd, --ulimit nofile= in Docker, or ulimit -n in a shell';

/** Returns an error that names the open file limit if that limit caused `error`. Otherwise returns `error` itself. */
export function explainOpenFileLimit(error: unknown): unknown {
  if (!(error instanceof Error && 'code' in error)) return error;
  // If Node.js cannot open a package.json, it reports the package as missing.
  const isLoadFailure = /MODULE_NOT_FOUND|UNSUPPORTED_DIR_IMPORT/.test(String(error.code));
  if (!(error.code === 'EMFILE' || (isLoadFailure && openFiles.limit < loaderFilesMax))) return error;
  return new FlotillaError(
    'CONFIG_INVALID',
    `too many open files: the open file limit is ${openFiles.limit}, and at least ${openFilesWanted} is recommended`,
    { next: raiseLimitAdvice },
  );
}
