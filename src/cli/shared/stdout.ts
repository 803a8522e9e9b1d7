import { fstatSync, writeSync } from 'node:fs';
import { FlotillaError } from '../../errors/flotilla-error.ts';

/** Thrown when another program, such as `head`, closes the stdout pipe. The output ends, but the command does not fail. */
export class ReaderLeft extends Error {
  override readonly name = 'ReaderLeft';
}

const stdout = 1;
/** Delay before retrying a write to a full pipe. */
const fullPauseMs = 2;
const never = new Int32Array(new SharedArrayBuffer(4));

function codeOf(error: unknown): unknown {
  return error instanceof Error && 'code' in error ? error.code : undefined;
}

export function outputFailure(error: unknown): Error {
  if (error instanceof FlotillaError) return error;
  const code = codeOf(error);
  if (code === 'EPIPE' || code === 'ERR_STREAM_DESTROYED')
    return new ReaderLeft('the reader closed standard output');
  return new FlotillaError('OUTPUT_FAILED', 'cannot write the output', { cause: error });
}

/**
 * Writes all data to stdout synchronously. A full pipe blocks the process.
 * @throws ReaderLeft, FlotillaError OUTPUT_FAILED
 */
export function writeNow(data: string | Uint8Array): void {
  const bytes = typeof data === 'string' ? Buffer.from(data) : data;
  // Loop until all bytes are written. If the disk fills up, one write succeeds partially, and only the next write reports the
  // error.
  for (let at = 0; at < bytes.length;) {
    try {
      at += writeSync(stdout, bytes, at);
    } catch (error) {
      if (codeOf(error) !== 'EAGAIN') throw outputFailure(error);
      Atomics.wait(never, 0, 0, fullPauseMs);
    }
  }
}

let pipe: boolean | undefined;

/** Whether stdout is a pipe or a socket. Writes to either can block, whereas writes to files and terminals complete immediately. */
function isPipe(): boolean {
  if (pipe === undefined) {
    const kind = fstatSync(stdout);
    pipe = kind.isFIFO() || kind.isSocket();
  }
  return pipe;
}

/**
 * Writes all data to stdout, and resolves when done. A full pipe does not block the process.
 * @throws ReaderLeft, FlotillaError OUTPUT_FAILED
 */
export async function write(data: string | Uint8Array): Promise<void> {
  if (!isPipe()) return writeNow(data);
  return new Promise((resolve, reject) => {
    process.stdout.write(data, (error) => {
      if (error === null || error === undefined) resolve();
      else reject(outputFailure(error));
    });
  });
}
