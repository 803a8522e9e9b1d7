import type { StoredMqttMessage } from '../../../model/mqtt/message.ts';
import type { Page } from './source.ts';

/** The newest messages of the topic, up to a size. */
export class Tail implements Page {
  from = 0;
  next = 0;
  messages: StoredMqttMessage[] = [];
  readonly filters = undefined;
  readonly isSaved = false;
  readonly #maxBytes: number;
  /** The size of each message. */
  #sizes: number[] = [];
  #bytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  reset(offset: number): void {
    this.from = this.next = offset;
    this.messages = [];
    this.#sizes = [];
    this.#bytes = 0;
  }

  append(message: StoredMqttMessage, bytes: number): void {
    this.messages.push(message);
    this.next = message.offset + 1;
    this.#sizes.push(bytes);
    this.#bytes += bytes;
    if (this.#bytes > this.#maxBytes) this.#trim();
  }

  /** Drops a quarter at a time, so that the array is rarely copied. */
  #trim(): void {
    let count = 0;
    for (const message of this.messages) {
      if (this.#bytes <= this.#maxBytes * 0.75) break;
      this.#bytes -= this.#sizes[count] ?? 0;
      this.from = message.offset + 1;
      count += 1;
    }
    this.messages = this.messages.slice(count);
    this.#sizes = this.#sizes.slice(count);
  }
}
