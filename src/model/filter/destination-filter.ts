import { FieldCursor } from '../../bytes/field-cursor.ts';
import { messageTag } from '../message/fields.ts';
import { decodeEnvelope, type Envelope } from '../message/jms-envelope.ts';
import { messageView } from '../message/message-record.ts';
import type { FilterExpression, MessageFilter } from './message-filter.ts';
import type { Meter } from './meter.ts';

/** The messages that a JMS consumer does not receive, whatever its selector. */
export interface Omitted {
  /** The `destinationHash` of the other destination with the same name, or 0 for none. */
  readonly sentTo: number;
  /** For `noLocal`, a prefix of the omitted connections' ids, and otherwise ''. */
  readonly sender: string;
}

export function isOmitted(envelope: Envelope | undefined, { sentTo, sender }: Omitted): boolean {
  if (envelope === undefined) return false;
  return (
    (sentTo !== 0 && envelope.sentTo === sentTo) || (sender !== '' && envelope.sender.startsWith(sender))
  );
}

/** Returns the filter of a JMS selector alone. '' selects all messages. */
export function selectorFilter(selector: string): FilterExpression {
  return selector === '' ? { kind: 'tag', expression: '*' } : { kind: 'jms', expression: selector };
}

/** Returns a filter that applies a selector and also skips the omitted messages. It needs data format 7. */
export function destinationFilter({ sentTo, sender }: Omitted, selector: string): FilterExpression {
  return { kind: 'destination', expression: `${sentTo}\n${sender}\n${selector}` };
}

export function parseDestinationFilter(expression: string): { omitted: Omitted; selector: FilterExpression } {
  const [sentTo, sender = '', ...lines] = expression.split('\n');
  return { omitted: { sentTo: Number(sentTo), sender }, selector: selectorFilter(lines.join('\n')) };
}

export class DestinationFilter implements MessageFilter {
  readonly correlationId: string | undefined;
  readonly estimate: MessageFilter['estimate'];
  readonly #omitted: Omitted;
  readonly #selector: MessageFilter | undefined;
  readonly #fields = new FieldCursor();

  constructor(omitted: Omitted, selector: MessageFilter | undefined) {
    this.correlationId = selector?.correlationId;
    this.estimate = selector?.estimate;
    this.#omitted = omitted;
    this.#selector = selector;
  }

  mayMatch(tagHash: Buffer | undefined): boolean {
    return this.#selector?.mayMatch(tagHash) ?? true;
  }

  matches(record: Buffer, meter?: Meter): boolean {
    return this.#selector?.matches(record, meter) !== false && !this.omits(record);
  }

  omits(record: Buffer): boolean {
    const message = messageView.message(record, 0);
    let envelope: Envelope | undefined;
    for (const field = this.#fields.reset(message, 0, message.length); field.next();)
      if (field.tag === messageTag.jms) envelope = decodeEnvelope(message.subarray(field.start, field.end));
    return isOmitted(envelope, this.#omitted);
  }
}
