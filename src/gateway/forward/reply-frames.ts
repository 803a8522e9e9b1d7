import { FramePacker } from './frames.ts';

/**
 * The frames of replies that a leader has yet to write to one gateway. A frame stays open until it is written, so that all replies
 * with the same large records join the frame that carries them. The slower the stream, the more replies share each copy.
 */
export class ReplyFrames {
  readonly #create: () => FramePacker;
  /** The full frames, oldest first. */
  readonly #full: FramePacker[] = [];
  #last: FramePacker;

  constructor(group: string, allowsReferences: boolean) {
    this.#create = () => new FramePacker(group, allowsReferences);
    this.#last = this.#create();
  }

  get bytes(): number {
    return this.#full.reduce((sum, { bytes }) => sum + bytes, this.#last.bytes);
  }

  /** Returns the frame that already carries these records, if there is one. */
  carrierOf(records: readonly Buffer[]): FramePacker | undefined {
    if (records.length === 0) return undefined;
    return this.#last.carries(records) ? this.#last : this.#full.find((frame) => frame.carries(records));
  }

  /** Returns the frame for a reply that shares no records. */
  next(): FramePacker {
    if (this.#last.full) {
      this.#full.push(this.#last);
      this.#last = this.#create();
    }
    return this.#last;
  }

  /** Finishes and removes the oldest frame. */
  take(): Buffer | undefined {
    return (this.#full.shift() ?? this.#last).take();
  }

  clear(): void {
    this.#full.length = 0;
    this.#last = this.#create();
  }
}
