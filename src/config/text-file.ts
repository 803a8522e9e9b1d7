import { FlotillaError } from '../errors/flotilla-error.ts';

const notUtf8 = (origin: string): FlotillaError =>
  new FlotillaError('CONFIG_INVALID', `${origin}: not UTF-8 text: save the file as UTF-8`);

/**
 * Decodes a text file and converts all line endings to LF. Accepts UTF-8, and also UTF-16 with a byte order mark, which Windows
 * editors write.
 * @throws FlotillaError CONFIG_INVALID; the message names `origin` but never quotes the text, which may be secret
 */
export function decodeText(bytes: Uint8Array, origin: string): string {
  const [first, second] = bytes;
  const encoding =
    first === 0xff && second === 0xfe ? 'utf-16le' : first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8';
  // A zero byte indicates binary data, or UTF-16 without a byte order mark.
  if (encoding === 'utf-8' && bytes.includes(0)) throw notUtf8(origin);
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes).replaceAll(/\r\n?/g, '\n');
  } catch {
    throw notUtf8(origin);
  }
}
