import { buggify } from '../../marks/buggify.ts';

const blockRows = 256;

/** Consecutive rows in one allocation. */
export interface Block<Summary> {
  /** The rows, followed by spare capacity. */
  view: DataView;
  /** The number of bytes in use. */
  end: number;
  /** The rows as a snapshot has captured them. While this is set, the block must be copied before a change. */
  captured: Buffer | undefined;
  /** A value that the table's owner has derived from the rows. Every change resets it. */
  summary: Summary | undefined;
}

/** The position of a row, which is valid until a row is inserted or removed. */
export interface Cursor<Summary> {
  readonly block: Block<Summary>;
  readonly index: number;
  /** The row's first byte in the block. */
  readonly at: number;
}

/**
 * A sorted table of fixed-size rows, like the leaves of a B-tree. Each row starts with its key, which is a pair of f64 values.
 * A change copies at most one block, and the garbage collector sees a few objects per block instead of one per row.
 */
export class SortedRows<Summary = never> {
  /** No block is empty. */
  readonly blocks: Block<Summary>[] = [];
  size = 0;
  readonly #width: number;

  /** @param width the size of a row in bytes */
  constructor(width: number) {
    this.#width = width;
  }

  /** Finds the first row whose key is at least (major, minor). */
  seek(major: number, minor = -Infinity): Cursor<Summary> | undefined {
    const [blocks, width] = [this.blocks, this.#width];
    // Most lookups are for new messages, which follow all rows.
    if (this.#endsBelow(blocks.length - 1, major, minor)) return undefined;
    const index = firstNot(blocks.length, (i) => this.#endsBelow(i, major, minor));
    const block = blocks[index];
    if (block === undefined) return undefined;
    const row = firstNot(block.end / width, (i) => isBelow(block.view, i * width, major, minor));
    return { block, index, at: row * width };
  }

  /** Counts the rows whose major key is in [from, to). */
  count(from: number, to: number): number {
    const start = this.seek(from);
    if (start === undefined || to <= from) return 0;
    const { index, at } = this.seek(to) ?? { index: this.blocks.length, at: 0 };
    let bytes = at - start.at;
    for (let i = start.index; i < index; i++) bytes += this.blocks[i]?.end ?? 0;
    return bytes / this.#width;
  }

  /** Adds a row with a new key. The caller must write its other fields. */
  insert(major: number, minor: number): Cursor<Summary> {
    const width = this.#width;
    const next = this.seek(major, minor);
    const cursor = next === undefined ? this.#atEnd() : this.#withRoom(next);
    const { block, at } = cursor;
    if (block.end === block.view.byteLength)
      reallocate(block, Math.min(blockRows * width, 2 * block.end || width));
    const view = this.writable(block);
    if (at < block.end) bytesOf(view).copyWithin(at + width, at, block.end);
    view.setFloat64(at, major, true);
    view.setFloat64(at + 8, minor, true);
    block.end += width;
    this.size += 1;
    return cursor;
  }

  remove({ block, index, at }: Cursor<Summary>): void {
    bytesOf(this.writable(block)).copyWithin(at, at + this.#width, block.end);
    block.end -= this.#width;
    this.size -= 1;
    if (block.end === 0) this.blocks.splice(index, 1);
    else if (block.end <= block.view.byteLength / 4) this.#shrink(block, index);
  }

  /** Returns the block's rows for a change that keeps their keys. */
  writable(block: Block<Summary>): DataView {
    if (block.captured !== undefined) reallocate(block, block.view.byteLength);
    block.summary = undefined;
    return block.view;
  }

  /** Returns the rows as immutable buffers, without copying them. An unchanged block always yields the same object. */
  capture(): Buffer[] {
    return this.blocks.map((block) => (block.captured ??= Buffer.from(block.view.buffer, 0, block.end)));
  }

  /** Fills an empty table with the rows of another. The two share each block until one of them changes it. */
  copyFrom(source: SortedRows<Summary>): void {
    source.capture();
    for (const block of source.blocks) this.blocks.push({ ...block });
    this.size = source.size;
  }

  /** Copies encoded rows to the end of the table, and returns their blocks. */
  append(rows: Uint8Array): Block<Summary>[] {
    const [first, step] = [this.blocks.length, blockRows * this.#width];
    for (let at = 0; at < rows.length; at += step) this.blocks.push(blockOf(rows.subarray(at, at + step)));
    this.size += rows.length / this.#width;
    return this.blocks.slice(first);
  }

  #endsBelow(index: number, major: number, minor: number): boolean {
    const block = this.blocks.at(index);
    return block === undefined || isBelow(block.view, block.end - this.#width, major, minor);
  }

  #isFull({ end }: Block<Summary>): boolean {
    return end === blockRows * this.#width || (end > this.#width && buggify('smallRetryBlock'));
  }

  /** Appending never splits a block, so rows that arrive in order fill their blocks. */
  #atEnd(): Cursor<Summary> {
    let block = this.blocks.at(-1);
    if (block === undefined || this.#isFull(block))
      this.blocks.push((block = blockOf<Summary>(new Uint8Array())));
    return { block, index: this.blocks.length - 1, at: block.end };
  }

  #withRoom(cursor: Cursor<Summary>): Cursor<Summary> {
    const { block, index, at } = cursor;
    if (!this.#isFull(block)) return cursor;
    const half = Math.floor(block.end / this.#width / 2) * this.#width;
    const bytes = bytesOf(block.view);
    const [lower, upper] = [
      blockOf<Summary>(bytes.subarray(0, half)),
      blockOf<Summary>(bytes.subarray(half, block.end)),
    ];
    this.blocks.splice(index, 1, lower, upper);
    return at < half ? { block: lower, index, at } : { block: upper, index: index + 1, at: at - half };
  }

  /** Frees a block's spare capacity, and merges it into its predecessor if both are small. */
  #shrink(block: Block<Summary>, index: number): void {
    const previous = this.blocks[index - 1];
    if (previous === undefined || previous.end + block.end > (blockRows / 2) * this.#width)
      return reallocate(block, block.end);
    const rows = [previous, block].map(({ view, end }) => bytesOf(view).subarray(0, end));
    this.blocks.splice(index - 1, 2, blockOf(Buffer.concat(rows)));
  }
}

/** Returns the first index in [0, length] for which the test fails. The test must hold for a prefix of the indexes. */
function firstNot(length: number, test: (index: number) => boolean): number {
  let low = 0;
  for (let high = length; low < high;) {
    const middle = (low + high) >>> 1;
    if (test(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}

function isBelow(view: DataView, at: number, major: number, minor: number): boolean {
  const key = view.getFloat64(at, true);
  return key < major || (key === major && view.getFloat64(at + 8, true) < minor);
}

function bytesOf({ buffer }: DataView): Uint8Array {
  return new Uint8Array(buffer);
}

function blockOf<Summary>(rows: Uint8Array): Block<Summary> {
  const view = new DataView(new Uint8Array(rows).buffer);
  return { view, end: rows.length, captured: undefined, summary: undefined };
}

function reallocate(block: Block<unknown>, capacity: number): void {
  const bytes = new Uint8Array(capacity);
  bytes.set(bytesOf(block.view).subarray(0, block.end));
  block.view = new DataView(bytes.buffer);
  block.captured = undefined;
}
