import { randomBytes } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { packLimits } from '../../model/message/pack/layout.ts';
import { keyIn } from '../../model/resource-key.ts';
import { shown } from '../arguments/expect.ts';
import { warnOnce } from '../arguments/warnings.ts';
import type { Session } from '../wire/session.ts';
import type { MessageOptions } from '../messages/message.ts';
import { nameOf, type Plain, type To } from '../messages/topic.ts';
import type { OutgoingMessage } from '../../model/message/encode-message.ts';

/**
 * The largest message body, in bytes, that the client sends. The client rejects a larger body itself, because the request would
 * be too large to reach the server. Servers enforce their own, lower limit.
 */
const bodyBytesMax = 16 << 20;

/**
 * Builds an outgoing message from the arguments of a send. If the caller has not set an id and the message can go into a pack,
 * the id is left undefined, because the pack assigns ids to its messages.
 */
export function outgoingMessage(
  {
    to,
    session: { namespace, wallMs },
  }: { readonly to: To<never>; readonly session: Pick<Session, 'namespace' | 'wallMs'> },
  plain: Plain,
  options: MessageOptions,
): OutgoingMessage {
  const { keys, properties, messageGroup, priority, traceContext } = options;
  const bornMs = Date.now();
  if (plain.length > bodyBytesMax)
    throw new FlotillaError('LIMIT_EXCEEDED', `the body is larger than ${bodyBytesMax} bytes`);
  const isCompressed = options.compress === true;
  const body = isCompressed ? gzipSync(plain) : plain;
  const tag = options.tag === undefined ? undefined : trimmed(options.tag);
  const deliverAtMs = deliverAtOf(options, wallMs);
  const isOfType = (messageGroup ?? priority ?? deliverAtMs) !== undefined;
  if (isOfType) checkOneType(options);
  const isPlain = !isOfType && !isCompressed && body.length < packLimits.fullBytes;
  const id = options.id ?? (isPlain ? undefined : newMessageId());
  const topic = keyIn(namespace, nameOf(to));
  const mayBeDuplicate = options.id !== undefined;
  return {
    topic,
    id,
    mayBeDuplicate,
    body,
    bornMs,
    tag,
    keys,
    properties,
    messageGroup,
    priority,
    deliverAtMs,
    traceContext,
    isCompressed,
  };
}

function deliverAtOf({ deliverAt, delayMs }: MessageOptions, wallMs: () => number): number | undefined {
  return deliverAt?.getTime() ?? (delayMs === undefined ? undefined : Math.ceil(wallMs() + delayMs));
}

/** Rejects options that imply different message types, because a message has only one type. A delayed message may have a priority. */
function checkOneType(options: MessageOptions): void {
  const given = (['messageGroup', 'delayMs', 'deliverAt', 'priority'] as const).filter(
    (name) => options[name] !== undefined,
  );
  const conflicting =
    options.messageGroup === undefined ? given.filter((name) => name !== 'priority') : given;
  if (conflicting.length > 1)
    throw new FlotillaError('INVALID_ARGUMENT', `options: set only one of ${conflicting.join(' and ')}`);
}

/**
 * Ensures that an atomic batch is encoded either entirely as one pack or entirely as individual messages. If all messages fit
 * into one pack, they are returned unchanged. Otherwise every message gets an id, because messages with an id are never packed.
 */
export function ofOneKind(messages: readonly OutgoingMessage[]): readonly OutgoingMessage[] {
  const bytes = messages.reduce((sum, message) => sum + packedBytesMax(message), 0);
  if (bytes < packLimits.bytes && messages.every(({ id }) => id === undefined)) return messages;
  return messages.map((message) => ({ ...message, id: message.id ?? newMessageId() }));
}

/**
 * Returns an upper bound on the bytes that the message occupies in a pack. It assumes 3 bytes per character, plus a few bytes for
 * each field's protobuf tag and length.
 */
function packedBytesMax(message: OutgoingMessage): number {
  const { body, tag = '', keys = [], properties = {}, traceContext = '' } = message;
  const texts = [tag, traceContext, ...keys, ...Object.entries(properties).flat()];
  const bytes = texts.reduce((sum, text) => sum + 3 * text.length + 8, 32);
  return bytes + (typeof body === 'string' ? 3 * body.length : body.length);
}

/** Generates a random message id in RocketMQ's format: the version 01, followed by 16 bytes in hex. */
export function newMessageId(): string {
  return `01${randomBytes(16).toString('hex').toUpperCase()}`;
}

function trimmed(tag: string): string {
  const bare = tag.trim();
  // Leave an all-whitespace tag unchanged, so that the server refuses it.
  if (bare === tag || bare === '') return tag;
  warnOnce(
    `tag ${tag}`,
    () =>
      `the tag ${shown(tag)} is sent as ${shown(bare)}, because filters cannot match surrounding whitespace`,
  );
  return bare;
}
