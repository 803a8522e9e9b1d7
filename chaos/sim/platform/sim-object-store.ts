import { setMaxListeners } from 'node:events';
import { FlotillaError } from '../../../src/errors/flotilla-error.ts';
import type { ByteRange, ListRequest, ObjectStore, StoredObject } from '../../../src/runtime/object-store.ts';
import type { Stream } from '../choices.ts';
import type { Incarnation } from '../event-loop.ts';
import type { SimBucket } from './sim-bucket.ts';

/** The deadline of a request. It is shorter than a real store's, so that a run of a few seconds has many timeouts. */
const storeTimeoutMs = 500;
const jitterDoublings = 4;

interface StoreClient {
  /** Identifies the client to `SimBucket.onChange`. */
  readonly name: string;
  readonly incarnation: Incarnation;
  readonly random: Stream;
}

/** The parts of a request that run at the client. */
interface Caller<T> {
  succeed(result: T): void;
  fail(reason: string): void;
}

/** One process's client of a simulated object store. A request that it has sent takes effect even if the process dies. */
export class SimObjectStore implements ObjectStore {
  readonly #bucket: SimBucket;
  readonly #client: StoreClient;
  /** Rejects each request in flight. */
  readonly #cancels = new Set<() => void>();
  #isClosed = false;

  constructor(bucket: SimBucket, client: StoreClient) {
    this.#bucket = bucket;
    this.#client = client;
  }

  /** Overwrites `data`, which exposes a caller that uses the buffer again. */
  put(key: string, data: Buffer, signal: AbortSignal): Promise<void> {
    const change = { client: this.#client.name, key, data: Buffer.from(data) };
    data.fill(0xdb);
    const bucket = this.#bucket.reachedBy(key);
    return this.#request(`upload ${key}`, signal, () => bucket.change(change));
  }

  get(key: string, signal: AbortSignal, range?: ByteRange): Promise<Buffer | undefined> {
    const bucket = this.#bucket.reachedBy(key);
    return this.#request(`download ${key}`, signal, () => {
      const data = bucket.read(key);
      if (data === undefined) return undefined;
      return Buffer.from(range === undefined ? data : data.subarray(range.at, range.at + range.bytes));
    });
  }

  list(request: ListRequest, signal: AbortSignal): Promise<readonly StoredObject[]> {
    const bucket = this.#bucket.reachedBy(request.prefix);
    return this.#request(`list ${request.prefix}`, signal, () => bucket.list(request));
  }

  delete(key: string, signal: AbortSignal): Promise<void> {
    const change = { client: this.#client.name, key, data: undefined };
    const bucket = this.#bucket.reachedBy(key);
    return this.#request(`delete ${key}`, signal, () => bucket.change(change));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    for (const cancel of this.#cancels) cancel();
  }

  #request<T>(what: string, signal: AbortSignal, execute: () => T): Promise<T> {
    const { loop } = this.#bucket;
    const { incarnation } = this.#client;
    loop.touch();
    return new Promise<T>((resolve, reject) => {
      const end = (settle: () => void): void => {
        timeout.run = undefined;
        signal.removeEventListener('abort', cancel);
        this.#cancels.delete(cancel);
        loop.touch();
        settle();
      };
      const cancel = (): void =>
        end(() => reject(new FlotillaError('CLOSED', `the request to ${what} was canceled`)));
      const fail = (reason: string): void =>
        end(() => reject(new FlotillaError('STORAGE_FAILED', `cannot ${what}: ${reason}`)));
      const timeout = loop.schedule(storeTimeoutMs * 1000, incarnation, () => fail('the request timed out'));
      if (signal.aborted || this.#isClosed) return cancel();
      setMaxListeners(0, signal);
      signal.addEventListener('abort', cancel);
      this.#cancels.add(cancel);
      return this.#send(execute, { succeed: (result) => end(() => resolve(result)), fail });
    });
  }

  #send<T>(execute: () => T, caller: Caller<T>): void {
    const bucket = this.#bucket;
    const { loop, conditions } = bucket;
    const { random, incarnation } = this.#client;
    const respond = (run: () => void): void => void loop.schedule(this.#delayUs(), incarnation, run);
    const isLate = random.chance(conditions.late);
    const delayUs = isLate ? (storeTimeoutMs + random.below(conditions.lateMs)) * 1000 : this.#delayUs();
    loop.schedule(delayUs, undefined, () => {
      if (bucket.isDown) {
        bucket.onEffect('store: request during an outage');
        if (random.chance(0.5)) respond(() => caller.fail('the store is unavailable'));
      } else if (random.chance(conditions.failure)) {
        bucket.onEffect('store: request failed');
        respond(() => caller.fail('the store reports an internal error'));
      } else {
        const result = execute();
        if (isLate) bucket.onEffect('store: abandoned request completed');
        else if (random.chance(conditions.lostResponse)) bucket.onEffect('store: response lost');
        else respond(() => caller.succeed(result));
      }
    });
  }

  #delayUs(): number {
    const { delayUs } = this.#bucket.conditions;
    const { random } = this.#client;
    return delayUs + random.below(delayUs << random.geometric(0.5, jitterDoublings));
  }
}
