import { Writer } from '../../bytes/bytes.ts';
import type { Steps } from '../../runtime/steps.ts';

const partBytes = 64 * 1024;
/** Buffers of this size become parts of their own instead of being copied. */
const largeBytes = 4096;

/** A section of an image. Its content is already captured, so it may be written at any later time. */
export type ImageSection = (image: ImageWriter) => Steps;

/** Collects an image as a list of parts, so that no step has to copy what was written before. */
export class ImageWriter {
  readonly #parts: Buffer[] = [];
  #writer = new Writer();

  /** Returns the writer for the next row. It is valid until the next call of any method. */
  row(): Writer {
    if (this.#writer.length >= partBytes) this.#endPart(partBytes + largeBytes);
    return this.#writer;
  }

  /** The caller must not modify `data` afterwards. */
  raw(data: Buffer): void {
    if (data.length < largeBytes) return void this.row().raw(data);
    this.#endPart(0);
    this.#parts.push(data);
  }

  /** Like `raw`, but with a length prefix. */
  bytes(data: Buffer): void {
    this.row().varint(data.length);
    this.raw(data);
  }

  finish(): readonly Buffer[] {
    this.#endPart(0);
    return this.#parts;
  }

  #endPart(capacity: number): void {
    if (this.#writer.length === 0) return;
    this.#parts.push(this.#writer.finish());
    this.#writer = new Writer({ capacity });
  }
}
