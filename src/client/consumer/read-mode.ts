import { FlotillaError } from '../../errors/flotilla-error.ts';

type Mode = 'run' | 'for await' | 'receive';

/**
 * Ensures that the application consumes in only one way at a time: with `run`, `for await` or `receive`. If they were mixed, one
 * of them could wait for messages that another has already prefetched.
 */
export class ReadMode {
  #mode: Mode = 'receive';
  #count = 0;

  /**
   * Marks the consumer as in use. Only calls to `receive` may overlap.
   * @throws FlotillaError INVALID_ARGUMENT if the consumer is already in use
   */
  enter(mode: Mode): void {
    if (this.#count > 0 && (mode !== 'receive' || this.#mode !== 'receive'))
      throw new FlotillaError(
        'INVALID_ARGUMENT',
        `cannot start \`${mode}\` while \`${this.#mode}\` is active on this consumer; to process more messages in parallel, raise the \`concurrency\` option or create a second consumer in the same group`,
      );
    this.#mode = mode;
    this.#count += 1;
  }

  leave(): void {
    this.#count -= 1;
  }
}
