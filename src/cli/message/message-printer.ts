import type { Delivery, Message } from '../../client/index.ts';
import { escapeLine } from '../shared/escape.ts';
import { formatOf, rowPrinter, writeLine, type OutputOptions } from '../shared/format.ts';

/** The form in which `consume` prints a message. `body` is text if it is valid UTF-8, and base64 otherwise. */
interface Shown {
  readonly messageId: string;
  readonly queueId: number;
  readonly queueOffset: number;
  /** The delivery attempt, starting at 1. Absent if the message was read without a consumer group. */
  readonly attempt?: number;
  readonly tag: string | undefined;
  readonly keys: readonly string[];
  readonly properties: Readonly<Record<string, string>>;
  readonly body: string;
  readonly encoding: 'utf8' | 'base64';
}

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Encodes a body for JSON, as text if it is valid UTF-8 and as base64 otherwise. */
export function bodyText(body: Buffer): Pick<Shown, 'body' | 'encoding'> {
  try {
    return { body: utf8.decode(body), encoding: 'utf8' };
  } catch {
    return { body: body.toString('base64'), encoding: 'base64' };
  }
}

function shown(message: Message | Delivery): Shown {
  const { id: messageId, queueId, offset: queueOffset, tag, keys, properties, body } = message;
  const place = { messageId, queueId, queueOffset };
  return {
    ...('attempt' in message ? { ...place, attempt: message.attempt } : place),
    tag,
    keys,
    properties,
    ...bodyText(body),
  };
}

/** Whether the command prints only the raw bodies. @throws FlotillaError USAGE for an unknown format */
export function printsBodies(options: OutputOptions): boolean {
  if (options.output === 'body' && options.json !== true) return true;
  formatOf(options, 'body');
  return false;
}

/** Returns a function that prints one message in the selected output format. */
export function messagePrinter(options: OutputOptions): (message: Message | Delivery) => Promise<void> {
  if (printsBodies(options)) return ({ body }) => writeLine(body);
  const print = rowPrinter<Shown>(options, {
    columns: [
      { header: 'message id', cell: ({ messageId }) => messageId },
      { header: 'queue', cell: ({ queueId }) => String(queueId) },
      { header: 'offset', cell: ({ queueOffset }) => String(queueOffset) },
      { header: 'attempt', cell: ({ attempt }) => String(attempt ?? '') },
      { header: 'tag', cell: ({ tag }) => tag ?? '' },
      { header: 'keys', cell: ({ keys }) => keys.join(' ') },
      { header: 'properties', cell: ({ properties }) => JSON.stringify(properties) },
      { header: 'body', cell: ({ body }) => body },
      { header: 'encoding', cell: ({ encoding }) => encoding },
    ],
    name: ({ messageId }) => messageId,
    line: ({ queueId, queueOffset, tag, body }) =>
      `${queueId}:${queueOffset}  ${escapeLine(tag ?? '-')}  ${body}`,
  });
  return (message) => print(shown(message));
}
