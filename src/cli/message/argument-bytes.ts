import { readFileSync } from 'node:fs';
import { FlotillaError } from '../../errors/flotilla-error.ts';

/**
 * Returns the raw bytes of a command-line argument. Node.js decodes arguments as UTF-8 and replaces invalid bytes with U+FFFD, so
 * on Linux this function reads the original bytes from /proc.
 */
export function argumentBytes(text: string): Buffer {
  const bytes = Buffer.from(text);
  if (!text.includes('\uFFFD')) return bytes;
  let line: string;
  try {
    line = readFileSync('/proc/self/cmdline', 'latin1');
  } catch {
    return bytes;
  }
  // Compare only the end of each argument, because an option's value may follow its name in the same argument (`--key=value`).
  const given = line.split('\0').map((each) => Buffer.from(each, 'latin1'));
  const word = given.find((each) => each.toString().endsWith(text));
  if (word === undefined) return bytes;
  return word.subarray(Buffer.byteLength(word.toString().slice(0, -text.length)));
}

/** Checks that an option's value is valid UTF-8. @throws FlotillaError USAGE */
export function requireUtf8(text: string, option: string): void {
  if (!argumentBytes(text).equals(Buffer.from(text)))
    throw new FlotillaError('USAGE', `${option} ${text}: not UTF-8`);
}
