/** Reads a few values of a send's header at a fraction of the cost of `decodeCommand`, so that an overloaded server can refuse it. */
import { requestCodes } from './codes.ts';
import { headerSize, prefixBytes, type HeaderEncoding } from './command.ts';
import { Cursor } from './cursor.ts';

export interface PeekedSend {
  readonly opaque: number;
  readonly encoding: HeaderEncoding;
  readonly topic: string;
}

/** The name of the ext field that holds the topic, by request code. */
const topicFields: ReadonlyMap<number, string> = new Map([
  [requestCodes.sendMessage, 'topic'],
  [requestCodes.sendMessageV2, 'b'],
  [requestCodes.sendBatchMessage, 'b'],
]);

/** Matches any number of JSON members that have a scalar value and none of these names. */
const membersExcept = (names: string): string =>
  String.raw`(?:"(?!(?:${names})")\w+":(?:"[^"\\]*(?:\\.[^"\\]*)*"|[-\w]+),?)*`;
const others = membersExcept('code|extFields|flag|opaque');
const otherFields = membersExcept('b|topic');
const code = String.raw`"code":(${[...topicFields.keys()].join('|')}),${others}`;
const fields = String.raw`"extFields":\{${otherFields}"(b|topic)":"([\w%|-]*)",?${otherFields}\},?${others}`;
const flag = `"flag":0,${others}`;
const opaque = String.raw`"opaque":(-?\d+),?${others}`;
/** The first order of the members is alphabetical, as in the Java and C++ clients. The second is that of the Go client. */
const jsonSend = new RegExp(
  String.raw`^\{${code}(?:${fields}${flag}${opaque}|${opaque}${flag}${fields})\}\s*$`,
);

/**
 * Returns undefined if the frame is not a two-way send, or if its header has an unusual form. It does not validate the header.
 * @param frame a whole frame with a valid prefix
 * @throws RemotingFormatError only if `decodeCommand` does
 */
export function peekTwoWaySend(frame: Buffer): PeekedSend | undefined {
  const end = prefixBytes + headerSize(frame, 0);
  return frame[4] === 0
    ? peekJson(frame.toString('latin1', prefixBytes, end))
    : peekBinary(frame.subarray(prefixBytes, end));
}

function peekJson(header: string): PeekedSend | undefined {
  const match = jsonSend.exec(header);
  if (match === null || topicFields.get(Number(match[1])) !== (match[2] ?? match[6])) return undefined;
  return { opaque: Number(match[4] ?? match[5]) | 0, encoding: 'json', topic: match[3] ?? match[7] ?? '' };
}

function peekBinary(bytes: Buffer): PeekedSend | undefined {
  const header = new Cursor(bytes, 'binary header');
  const wanted = topicFields.get(header.u16());
  header.skip(3);
  const id = header.i32();
  if (wanted === undefined || header.i32() !== 0) return undefined;
  header.skip(header.i32());
  header.skip(4);
  let topic = '';
  while (header.remaining > 0) {
    const length = header.u16();
    const at = header.skip(length);
    if (bytes[at] === wanted.charCodeAt(0) && bytes.toString('latin1', at, at + length) === wanted)
      topic = header.text(header.i32());
    else header.skip(header.i32());
  }
  return { opaque: id, encoding: 'binary', topic };
}
