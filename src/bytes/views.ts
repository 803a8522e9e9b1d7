type ViewConstructor = new (memory: ArrayBufferLike, start: number, length: number) => Buffer;

const species: unknown = Reflect.get(Buffer, Symbol.species);
/**
 * The constructor with which the methods of typed arrays create views of a `Buffer`. It costs less than half as much as
 * `Buffer.from`, which calls native code to check the type of its argument.
 */
const View = isViewConstructor(species) ? species : undefined;

function isViewConstructor(value: unknown): value is ViewConstructor {
  return typeof value === 'function' && value !== Buffer && value.prototype === Buffer.prototype;
}

/** Creates views of one buffer more cheaply than `Buffer.subarray`, which looks up the underlying memory on every call. */
export class Views {
  readonly #memory: ArrayBufferLike;
  readonly #offset: number;

  constructor(buffer: Buffer) {
    this.#memory = buffer.buffer;
    this.#offset = buffer.byteOffset;
  }

  /** Returns a view of `length` bytes at `start`. The caller must ensure that the range lies within the buffer. */
  of(start: number, length: number): Buffer {
    const at = this.#offset + start;
    return View === undefined ? Buffer.from(this.#memory, at, length) : new View(this.#memory, at, length);
  }
}
