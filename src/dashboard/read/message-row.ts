import type { FoundMessage } from '../../client/admin/types/messages.ts';

/** The maximum size of a body that a list shows in full. Of a larger body, the list shows only an excerpt. */
const rowBodyBytesMax = 8 * 1024;
/** How many bytes before the search text an excerpt starts. */
const leadBytes = 24;
const excerptBytes = 256;

/** A message in a list. A live tail keeps its rows, so a row holds only a bounded part of the body. */
export interface MessageRow extends Omit<FoundMessage, 'body'> {
  /** The body, or undefined if it is too large for a list. */
  readonly body: Buffer | undefined;
  readonly bodyBytes: number;
  /** The start of the body, or the part around the search text. */
  readonly excerpt: Buffer;
  readonly isExcerptAtStart: boolean;
}

/** @param text the search text, or '' if there is none */
export function rowOf({ body, ...message }: FoundMessage, text: string): MessageRow {
  const start = characterStart(body, Math.max(0, body.indexOf(text) - leadBytes));
  return {
    ...message,
    body: body.length > rowBodyBytesMax ? undefined : Buffer.from(body),
    bodyBytes: body.length,
    excerpt: Buffer.from(body.subarray(start, characterStart(body, start + excerptBytes))),
    isExcerptAtStart: start === 0,
  };
}

/** Moves an offset back to the first byte of a UTF-8 character, which has at most three continuation bytes. */
function characterStart(body: Buffer, offset: number): number {
  let at = offset;
  while (at > Math.max(0, offset - 3) && ((body[at] ?? 0) & 0xc0) === 0x80) at -= 1;
  return at;
}

/** Identifies a row. The message id is not enough, because a redriven message may keep its id. */
export function rowId({ id, brokerGroup, place }: MessageRow): string {
  return `${encodeURIComponent(id)}-${brokerGroup}-${place?.queueId}-${place?.offset}`;
}
