import { toError } from '../../errors/flotilla-error.ts';

/** Items that are available without waiting. */
export interface Batch<T> {
  /** Returns the next item, or undefined if the batch has ended. */
  take(): T | Promise<T> | undefined;
}

/**
 * Iterates over the items of the batches that a generator yields. It behaves like an async generator that yields each item, but
 * costs one promise per item instead of several. Like a generator, it serves concurrent calls in order.
 */
export class BatchedIterator<T> implements AsyncGenerator<T, void> {
  readonly #batches: AsyncGenerator<Batch<T>, void>;
  #batch: Batch<T> | undefined;
  /** The number of calls that could not complete immediately and are still in progress. */
  #waiting = 0;
  #last: Promise<unknown> = Promise.resolve();

  constructor(batches: AsyncGenerator<Batch<T>, void>) {
    this.#batches = batches;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  next(): Promise<IteratorResult<T, void>> {
    if (this.#waiting > 0) return this.#enqueue(() => this.#advance(this.#take()));
    const value = this.#take();
    if (value === undefined || value instanceof Promise) return this.#enqueue(() => this.#advance(value));
    return Promise.resolve({ value, done: false });
  }

  return(): Promise<IteratorResult<T, void>> {
    return this.#enqueue(() => this.#end(this.#batches.return()));
  }

  throw(error: unknown): Promise<IteratorResult<T, void>> {
    return this.#enqueue(() => this.#end(this.#batches.throw(error)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  /** Takes an item from the current batch. If that throws, returns a rejected promise. */
  #take(): T | Promise<T> | undefined {
    try {
      return this.#batch?.take();
    } catch (error) {
      return Promise.reject(toError(error));
    }
  }

  async #advance(taken: T | Promise<T> | undefined): Promise<IteratorResult<T, void>> {
    let item = taken;
    while (item === undefined) {
      this.#batch = undefined;
      const { done, value } = await this.#batches.next();
      if (done === true) return { done, value };
      this.#batch = value;
      item = this.#take();
    }
    try {
      return { done: false, value: await item };
    } catch (error) {
      return this.#end(this.#batches.throw(error));
    }
  }

  async #end(ending: Promise<unknown>): Promise<IteratorResult<T, void>> {
    this.#batch = undefined;
    await ending;
    return { done: true, value: undefined };
  }

  #enqueue(call: () => Promise<IteratorResult<T, void>>): Promise<IteratorResult<T, void>> {
    this.#waiting += 1;
    const result = (this.#waiting === 1 ? call() : this.#last.then(call, call)).finally(() => {
      this.#waiting -= 1;
    });
    this.#last = result;
    return result;
  }
}
