import { FieldCursor } from '../../bytes/field-cursor.ts';
import { Views } from '../../bytes/views.ts';
import type { DeliveredRun } from '../../proto/consume/responses.ts';
import { PackReader } from '../../model/message/pack/pack-reader.ts';
import { MessageFields, startOfLoneBody } from '../../model/message/decode-message.ts';
import { messageTag } from '../../model/message/fields.ts';

const nothing = Buffer.alloc(0);
const field = new FieldCursor();

/** Consecutive messages of one queue that arrived together, either individually encoded or as a pack. */
export class MessageRun {
  readonly run: DeliveredRun;
  readonly count: number;
  readonly #pack: PackReader | undefined;
  readonly #views: Views | undefined;
  /** The creation time that all messages of a pack share. Copying a `Date` costs half as much as creating one from a number. */
  readonly #packBornAt: Date | undefined;

  /** @throws DecodeError if the messages are in a malformed pack */
  constructor(run: DeliveredRun) {
    this.run = run;
    this.#pack = run.pack === undefined ? undefined : new PackReader(run.pack);
    this.#views = run.pack === undefined ? undefined : new Views(run.pack);
    this.#packBornAt = this.#pack && new Date(this.#pack.bornMs);
    this.count = this.#pack?.count ?? run.singles.length;
  }

  /** Parses the fields of the message at `index`. @throws DecodeError if the message is malformed */
  fields(index: number): MessageFields {
    const bytes = this.run.pack ?? this.run.singles[index]?.message ?? nothing;
    return new MessageFields(bytes, this.#pack?.startOf(index), this.#pack?.startOf(index + 1), this.#views);
  }

  /** Returns the body of a packed message that has no other field, which saves the call of `fields`. Otherwise returns undefined. */
  loneBody(index: number): Buffer | undefined {
    const { pack } = this.run;
    if (pack === undefined || this.#pack === undefined) return undefined;
    const end = Math.min(this.#pack.startOf(index + 1), pack.length);
    const start = startOfLoneBody(pack, this.#pack.startOf(index), end);
    return start < 0 ? undefined : this.#views?.of(start, end - start);
  }

  /** Returns a packed message's body, which is never compressed, without decoding its other fields. Otherwise returns undefined. */
  packedBody(index: number): Buffer | undefined {
    const { pack } = this.run;
    let body = this.loneBody(index);
    if (body !== undefined || pack === undefined || this.#pack === undefined) return body;
    const end = Math.min(this.#pack.startOf(index + 1), pack.length);
    for (field.reset(pack, this.#pack.startOf(index), end); field.next();)
      if (field.tag === messageTag.body && field.end <= end)
        body = this.#views?.of(field.start, field.end - field.start);
    return body;
  }

  messageId(index: number): string {
    return this.idOf(index, this.fields(index));
  }

  idOf(index: number, fields: MessageFields | undefined): string {
    return this.#pack?.messageId(index) ?? fields?.id ?? '';
  }

  /** Returns a message's creation time as a new `Date`, which the application may modify. */
  bornAtOf(fields: MessageFields | undefined): Date {
    return new Date(this.#packBornAt ?? fields?.bornMs ?? 0);
  }

  /** Returns when the broker stored the message at `index`, in ms since 1970. */
  storedMs(index: number): number {
    return this.#pack?.storedMs ?? this.run.singles[index]?.storedMs ?? 0;
  }
}
