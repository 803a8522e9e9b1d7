import { FlotillaError } from '../../errors/flotilla-error.ts';
import { shown } from '../arguments/expect.ts';
import { nameOf, type Plain, type To } from '../messages/topic.ts';

/** The maximum number of sends that may be waiting for an asynchronous codec. At this limit, `post` returns false. */
const pendingMax = 1024;

/**
 * Encodes a value as a message body, using the topic's codec. Returns a promise if the codec is asynchronous.
 * @throws FlotillaError INVALID_ARGUMENT, or any error that the codec throws
 */
export function bodyOf<In>(to: To<In>, value: In): Plain | Promise<Plain> {
  if (typeof to === 'string') return checked(value, 'the topic has no codec, so the value must be');
  const body = to.codec.encodeAsync === undefined ? to.codec.encode(value) : to.codec.encodeAsync(value);
  const subject = 'the codec must return';
  if (body instanceof Promise && to.codec.encodeAsync !== undefined)
    return body.then((later) => checked(later, subject));
  return checked(body, subject);
}

/** Encodes several values as message bodies, using the topic's codec. Returns a promise if the codec is asynchronous. */
export function bodiesOf<In>(
  to: To<In>,
  values: readonly In[],
): readonly Plain[] | Promise<readonly Plain[]> {
  const bodies = values.map((value) => {
    const body = bodyOf(to, value);
    // If encoding a later value throws, this promise is never awaited. Prevent an unhandled rejection in that case.
    if (body instanceof Promise) body.catch(() => undefined);
    return body;
  });
  return bodies.every(isPlain) ? bodies : Promise.all(bodies.map(async (body) => body));
}

function isPlain(body: unknown): body is Plain {
  return typeof body === 'string' || body instanceof Uint8Array;
}

function checked(body: unknown, subject: string): Plain {
  if (isPlain(body)) return body;
  throw new FlotillaError('INVALID_ARGUMENT', `value: ${subject} a string or bytes, not ${shown(body)}`);
}

/** Queues each topic's messages in the order of the send calls, even if an asynchronous codec finishes encoding them out of order. */
export class EncodeQueue {
  /** For each topic name, a promise that resolves when the topic's most recent send has been encoded and has left this queue. */
  readonly #tails = new Map<string, Promise<void>>();
  #pending = 0;

  get isFull(): boolean {
    return this.#pending >= pendingMax;
  }

  /** Resolves when all sends that are now in this queue have been encoded and have left it. */
  async idle(): Promise<void> {
    await Promise.all(this.#tails.values());
  }

  /**
   * Calls `use` with the encoded value once it is ready and all earlier values for the topic have been processed. If there is
   * nothing to wait for, `use` is called synchronously. Errors that occur asynchronously are passed to `fail`.
   */
  enter<T>(
    to: To<never>,
    encoded: T | Promise<T>,
    use: (encoded: T) => void,
    fail: (error: unknown) => void,
  ): void {
    const name = nameOf(to);
    const before = this.#tails.size === 0 ? undefined : this.#tails.get(name);
    if (before === undefined && !(encoded instanceof Promise)) return use(encoded);
    this.#pending += 1;
    const tail = Promise.allSettled([before, encoded])
      .then(async () => use(await encoded))
      .catch(fail)
      .finally(() => {
        this.#pending -= 1;
        if (this.#tails.get(name) === tail) this.#tails.delete(name);
      });
    this.#tails.set(name, tail);
  }
}
