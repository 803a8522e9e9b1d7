import { FlotillaError } from '../../errors/flotilla-error.ts';
import { compileFilter } from '../../model/filter/filter-cache.ts';
import type { MessageFilter } from '../../model/filter/message-filter.ts';
import { FilterSyntaxError } from '../../model/filter/syntax-error.ts';
import { searchLimits, type MessageScan } from '../../model/message/message-search.ts';
import { MessageFields } from '../../model/message/decode-message.ts';
import { messageView } from '../../model/message/message-record.ts';
import {
  andThen,
  type Eventually,
  type FilterScheduler,
  type ScanFilter,
} from '../../model/filter/filter-scheduler.ts';

/** Tests messages against a search's SQL condition and the text that their bodies must contain. */
export class ContentFilter implements ScanFilter {
  readonly #sql: ScanFilter | undefined;
  readonly #text: Buffer;
  /** The total size of the records that the filter has tested. A compressed body counts with its decompressed size. */
  bytes = 0;

  /** @throws FlotillaError INVALID_ARGUMENT */
  constructor({ sql, text, topic }: Pick<MessageScan, 'sql' | 'text' | 'topic'>, scheduler: FilterScheduler) {
    this.#sql = sql === '' ? undefined : scheduler.bind(compiled(sql), { topic, group: '' });
    this.#text = Buffer.from(text);
    if (this.#text.length > searchLimits.textBytes)
      throw new FlotillaError(
        'INVALID_ARGUMENT',
        `the search text has ${this.#text.length} bytes; shorten it to ${searchLimits.textBytes}`,
      );
  }

  mayMatch(tagHash: Buffer | undefined): boolean {
    return this.#sql?.mayMatch(tagHash) ?? true;
  }

  matches(record: Buffer): Eventually<boolean> {
    this.bytes += record.length;
    return andThen(this.#sql?.matches(record) ?? true, (isMatch) => isMatch && this.#hasText(record));
  }

  #hasText(record: Buffer): boolean {
    if (this.#text.length === 0) return true;
    const fields = new MessageFields(messageView.message(record, 0));
    const { body } = fields.readableBody();
    this.bytes += body.length - fields.rawBody.length;
    return body.includes(this.#text);
  }
}

function compiled(expression: string): MessageFilter | undefined {
  try {
    return compileFilter({ kind: 'sql', expression }).matcher;
  } catch (error) {
    if (!(error instanceof FilterSyntaxError)) throw error;
    throw new FlotillaError('INVALID_ARGUMENT', `invalid SQL filter: ${error.message}`);
  }
}
