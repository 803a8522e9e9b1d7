import type { ListRequest, StoredObject } from '../../../src/runtime/object-store.ts';
import type { EventLoop } from '../event-loop.ts';
import { wallMsAt } from './sim-clock.ts';

/** The behavior of an object store. Probabilities are per request. */
export interface StoreConditions {
  /** The shortest delay of a request or a response. Some take many times as long, so requests overtake each other. */
  readonly delayUs: number;
  /** The store responds with an error, and changes nothing. */
  readonly failure: number;
  /** The request takes effect, but its response is lost. */
  readonly lostResponse: number;
  /** The request takes effect up to `lateMs` after its client's timeout. */
  readonly late: number;
  readonly lateMs: number;
}

export const calmStore: StoreConditions = { delayUs: 1000, failure: 0, lostResponse: 0, late: 0, lateMs: 0 };

export interface BucketChange {
  /** The client that sent the request. It may have died since. */
  readonly client: string;
  readonly key: string;
  /** Undefined for a deletion. */
  readonly data: Buffer | undefined;
}

/** The server of a simulated object store: its objects, its clock and its faults. It outlives its clients. */
export class SimBucket {
  conditions: StoreConditions = calmStore;
  /** How far the store's clock is ahead of the true time. */
  clockOffsetMs = 0;
  /** Requests that arrive before this time fail or time out. */
  downUntilUs = 0;
  onEffect: (effect: string) => void = () => undefined;
  /** Called just before a change takes effect. */
  onChange: (change: BucketChange) => void = () => undefined;
  readonly loop: EventLoop;
  readonly #objects = new Map<string, { readonly data: Buffer; readonly modifiedMs: number }>();
  #vanished:
    | { readonly untilUs: number; readonly folders: readonly string[]; readonly mountPoint: SimBucket }
    | undefined;

  constructor(loop: EventLoop) {
    this.loop = loop;
  }

  get isDown(): boolean {
    return this.loop.now < this.downUntilUs;
  }

  /** Hides the histories that have begun for `ms`, like an unmounted share. Requests for them succeed, in an empty store. */
  vanish(ms: number): void {
    const folders = [...this.#objects.keys()].flatMap((key) =>
      key.endsWith('/head') ? key.slice(0, -'head'.length) : [],
    );
    this.#vanished = { untilUs: this.loop.now + ms * 1000, folders, mountPoint: new SimBucket(this.loop) };
  }

  /** Returns the store that a request for a key or a prefix reaches if it is sent now. */
  reachedBy(key: string): SimBucket {
    const vanished = this.#vanished;
    if (vanished === undefined || this.loop.now >= vanished.untilUs) return this;
    if (!vanished.folders.some((folder) => key.startsWith(folder))) return this;
    this.onEffect('store: request while it has vanished');
    return vanished.mountPoint;
  }

  /** Returns the stored bytes, which the caller must not modify. */
  read(key: string): Buffer | undefined {
    return this.#objects.get(key)?.data;
  }

  list({ prefix, after = '', limit }: ListRequest): readonly StoredObject[] {
    return [...this.#objects]
      .filter(([key]) => key.startsWith(prefix) && key > after)
      .toSorted(([a], [b]) => (a < b ? -1 : 1))
      .slice(0, limit)
      .map(([key, { data, modifiedMs }]) => ({ key, bytes: data.length, modifiedMs }));
  }

  change(change: BucketChange): void {
    const { key, data } = change;
    this.onChange(change);
    if (data === undefined) this.#objects.delete(key);
    else this.#objects.set(key, { data, modifiedMs: wallMsAt(this.loop.now) + this.clockOffsetMs });
  }

  /** Returns a bucket without faults that keeps the current objects, so that an oracle's slow reads see one moment. */
  snapshot(includes: (key: string) => boolean): SimBucket {
    const copy = new SimBucket(this.loop);
    copy.conditions = { ...calmStore, delayUs: 0 };
    for (const [key, object] of this.#objects) if (includes(key)) copy.#objects.set(key, object);
    return copy;
  }
}
