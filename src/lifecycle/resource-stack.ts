/** Owns a set of open resources. Disposing the stack closes all of them in reverse order, and then throws any errors that occurred. */
export class ResourceStack implements AsyncDisposable {
  #closers: (() => unknown)[] = [];

  /** Takes ownership of a resource and returns it. */
  use<T extends AsyncDisposable | Disposable>(resource: T): T {
    this.defer(() =>
      Symbol.asyncDispose in resource ? resource[Symbol.asyncDispose]() : resource[Symbol.dispose](),
    );
    return resource;
  }

  /** Registers a cleanup function for a resource that is not disposable. */
  defer(close: () => unknown): void {
    this.#closers.push(close);
  }

  /** Moves all resources to a new stack. Disposing this stack afterwards closes nothing. */
  move(): ResourceStack {
    const owner = new ResourceStack();
    owner.#closers = this.#closers;
    this.#closers = [];
    return owner;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closers = this.#closers.toReversed();
    this.#closers = [];
    const failures: unknown[] = [];
    for (const close of closers) {
      try {
        await close();
      } catch (error) {
        failures.push(error);
      }
    }
    if (failures.length === 1) throw failures[0];
    if (failures.length > 1)
      throw new AggregateError(failures, `${failures.length} resources failed to close`);
  }
}
