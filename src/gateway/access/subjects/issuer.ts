import type { IssuerSettings } from '../../../config/identity-keys.ts';
import { toError } from '../../../errors/flotilla-error.ts';
import type { IssuerStatus } from '../../../model/diagnostics.ts';
import { LinkedSignal } from '../../../net/aborts.ts';
import type { Clock, Scheduled } from '../../../runtime/clock.ts';
import type { GatewayLogger } from '../../logger.ts';
import { loadSigningKeys, type SigningKey } from './signing-keys.ts';

export interface IssuerTimes {
  /** How often the keys are fetched while all is well. */
  readonly everyMs: number;
  /** The shortest time between two fetches. It applies after a failure, and when a token names an unknown key. */
  readonly pauseMs: number;
  /** How long a client's request may wait for a fetch. Classic clients time out after 3 s. */
  readonly waitMs: number;
  readonly timeoutMs: number;
}

export type HeldKey = SigningKey & { isWithdrawn: boolean };

/** The signing keys of one issuer. */
export type IssuerKeys = Pick<Issuer, 'settings' | 'status' | 'find' | 'refresh' | 'fetched'>;

const defaultTimes: IssuerTimes = { everyMs: 5 * 60_000, pauseMs: 5000, waitMs: 2000, timeoutMs: 10_000 };
const unknownIdsMax = 1000;

/** Keeps the signing keys of one issuer up to date in the background. While the issuer fails, the last keys stay valid. */
export class Issuer implements Disposable {
  readonly settings: IssuerSettings;
  /** Called after each fetch, before the requests that wait for it resume. */
  onFetched: (() => void) | undefined;
  readonly #clock: Clock;
  readonly #times: IssuerTimes;
  readonly #logger: GatewayLogger | undefined;
  readonly #closed = new AbortController();
  #keys: readonly HeldKey[] = [];
  #problem = '';
  /** The key ids that were withdrawn or that tokens have named in vain, and whether a fetch has confirmed that the issuer lacks them. */
  readonly #unknownIds = new Map<string | undefined, boolean>();
  #timer: Scheduled | undefined;
  #dueMs = Infinity;
  #startedMs = -Infinity;
  #fetching: Promise<void> | undefined;
  #waiting: Promise<void> | undefined;

  constructor(
    clock: Clock,
    settings: IssuerSettings,
    logger?: GatewayLogger,
    times: IssuerTimes = defaultTimes,
  ) {
    this.#clock = clock;
    this.settings = settings;
    this.#logger = logger;
    this.#times = times;
    this.refresh();
  }

  get status(): IssuerStatus {
    return { issuer: this.settings.issuer, keys: this.#keys.length, problem: this.#problem };
  }

  get keys(): readonly SigningKey[] {
    return this.#keys;
  }

  /** The key ids that the issuer is known to lack, unless `keys` has them. */
  get absentIds(): readonly (string | undefined)[] {
    return [...this.#unknownIds].flatMap(([id, isAbsent]) => (isAbsent ? [id] : []));
  }

  /** Returns the keys that may have signed a token with this key id, or undefined until a fetch has shown whether any exists. */
  find(id: string | undefined): readonly HeldKey[] | undefined {
    const keys = keysWithId(this.#keys, id);
    if (keys.length > 0) return keys;
    if (this.#unknownIds.size >= unknownIdsMax) this.#unknownIds.clear();
    if (!this.#unknownIds.has(id)) this.#unknownIds.set(id, false);
    this.refresh();
    return this.#unknownIds.get(id) === true ? [] : undefined;
  }

  /** Fetches the keys as soon as the pause after the previous fetch allows. */
  refresh(): void {
    if (this.#fetching === undefined) this.#schedule(this.#startedMs + this.#times.pauseMs);
  }

  /** Resolves when the running fetch has ended, or after a short timeout. All waiting requests resume in their order. */
  readonly fetched = (): Promise<void> => {
    const fetching = this.#fetching;
    if (fetching === undefined) return Promise.resolve();
    return (this.#waiting ??= new Promise((resolve) => {
      this.#clock.after(this.#times.waitMs, resolve, { ref: false });
      void fetching.then(resolve);
    }));
  };

  [Symbol.dispose](): void {
    this.#closed.abort();
    this.#timer?.[Symbol.dispose]();
  }

  #schedule(atMs: number): void {
    if (atMs >= this.#dueMs || this.#closed.signal.aborted) return;
    this.#timer?.[Symbol.dispose]();
    this.#dueMs = atMs;
    const start = (): void => void (this.#fetching = this.#fetch());
    if (atMs <= this.#clock.monotonicMs()) start();
    else this.#timer = this.#clock.after(atMs - this.#clock.monotonicMs(), start, { ref: false });
  }

  async #fetch(): Promise<void> {
    [this.#startedMs, this.#dueMs] = [this.#clock.monotonicMs(), Infinity];
    const wanted = [...this.#unknownIds.keys()];
    using limit = new LinkedSignal(this.#closed.signal);
    const expire = (): void =>
      limit.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError'));
    const timeout = this.#clock.after(this.#times.timeoutMs, expire, { ref: false });
    try {
      this.#replace(await loadSigningKeys(this.settings, limit.signal));
      for (const id of wanted) this.#unknownIds.set(id, true);
      this.#report('');
    } catch (error) {
      this.#report(toError(error).message);
    }
    timeout[Symbol.dispose]();
    [this.#fetching, this.#waiting] = [undefined, undefined];
    const isSettled =
      this.#problem === '' && [...this.#unknownIds].every(([id, isAbsent]) => isAbsent || this.#has(id));
    this.#schedule(this.#startedMs + (isSettled ? this.#times.everyMs : this.#times.pauseMs));
    this.onFetched?.();
  }

  #has(id: string | undefined): boolean {
    return keysWithId(this.#keys, id).length > 0;
  }

  #replace(keys: readonly SigningKey[]): void {
    const held = replaceKeys(this.#keys, keys);
    for (const old of this.#keys) if (old.isWithdrawn) this.#unknownIds.set(old.id, true);
    this.#keys = held;
  }

  #report(problem: string): void {
    if (problem === this.#problem || this.#closed.signal.aborted) return;
    this.#problem = problem;
    if (problem === '') this.#logger?.warn(this.status, "the issuer's signing keys can be loaded again");
    else
      this.#logger?.error(this.status, "cannot load the issuer's signing keys; any earlier keys stay valid");
  }
}

/** Returns the keys that may have signed a token with this key id. */
export function keysWithId(keys: readonly HeldKey[], id: string | undefined): readonly HeldKey[] {
  return keys.filter((key) => id === undefined || key.id === id);
}

/** Returns the keys to hold from now on. Unchanged keys keep their identity, and the other old keys are marked as withdrawn. */
export function replaceKeys(before: readonly HeldKey[], keys: readonly SigningKey[]): readonly HeldKey[] {
  const held = keys.map((key) => before.find((old) => isSameKey(old, key)) ?? { ...key, isWithdrawn: false });
  for (const old of before) old.isWithdrawn = !held.includes(old);
  return held;
}

function isSameKey(a: SigningKey, b: SigningKey): boolean {
  return a.id === b.id && a.algorithms.join() === b.algorithms.join() && a.publicKey.equals(b.publicKey);
}
