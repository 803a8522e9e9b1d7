import { userShare } from '../../config/quotas.ts';
import type { Refusal } from '../../errors/outcome.ts';
import { Usage } from '../../model/quotas.ts';
import type { Clock, Scheduled } from '../../runtime/clock.ts';
import type { Dependencies, Rights } from './rights.ts';

/** Ends a watch. Later calls have no effect. */
export type Unwatch = () => void;

/** Something that a client holds between its requests, such as a queue lock. */
interface Holding {
  /** How long after the client's last request the holding is forgotten. */
  readonly forMs: number;
  readonly authorize: (rights: Rights) => Refusal | undefined;
  readonly release: () => void;
}

interface Watch {
  readonly rights: Rights;
  readonly onChange: () => void;
  rules: Rights['rules'];
}

/** Watches that were up to date when their dependencies had these values. */
interface Dormant {
  readonly values: readonly unknown[];
  readonly watches: Set<Watch>;
}

const checkEveryMs = 250;
/** Beyond this number, or its user's share of it, a holding is not watched, and only its own timeout releases it. */
const holdingsMax = 125_000;
const unwatched: Unwatch = () => undefined;

/**
 * Notifies connections, streams and waiting requests when their user changes, so that they can end and release what they hold. It
 * is not needed to deny access, because every request and delivery is authorized separately.
 */
export class RightsWatcher {
  readonly #clock: Clock;
  readonly #watches = new Set<Watch>();
  /** These watches need no check, so that an idle fleet of devices costs nothing. */
  readonly #dormant = new Map<Dependencies, Dormant>();
  readonly #holdings = new Map<
    string,
    { readonly user: string; readonly untilMs: number; readonly unwatch: Unwatch }
  >();
  readonly #usage = new Usage();
  readonly #onInternalError: (error: unknown) => void;
  #timer: Scheduled | undefined;

  constructor(clock: Clock, onInternalError: (error: unknown) => void) {
    this.#clock = clock;
    this.#onInternalError = onInternalError;
  }

  /** Calls `onChange` after changes of the user, and a last time when the login is revoked. The call is never synchronous. */
  onChange(rights: Rights, onChange: () => void): Unwatch {
    // The rights of anyone but a stored user never change.
    if (rights.isRevoked === undefined) return unwatched;
    const watch = { rights, onChange, rules: rights.rules };
    this.#watches.add(watch);
    this.#timer ??= this.#clock.every(checkEveryMs, () => this.#check(), { ref: false });
    return () => this.#unwatch(watch);
  }

  #unwatch(watch: Watch): void {
    const { dependencies } = watch.rights;
    this.#watches.delete(watch);
    if (dependencies === undefined) return;
    const watches = this.#dormant.get(dependencies)?.watches;
    if (watches?.delete(watch) === true && watches.size === 0) this.#dormant.delete(dependencies);
  }

  /** Calls `end` once, when a change of the user makes `authorize` return a refusal. */
  onRefused(rights: Rights, authorize: () => Refusal | undefined, end: (refusal: Refusal) => void): Unwatch {
    const unwatch = this.onChange(rights, () => {
      const refusal = authorize();
      if (refusal === undefined) return;
      unwatch();
      end(refusal);
    });
    return unwatch;
  }

  /**
   * Releases a holding when its user loses the right to it. It replaces the previous holding with the same key. The expiry of a token
   * releases nothing, because the client may continue with a new one.
   */
  hold(key: string, holder: Rights, { forMs, release, ...holding }: Holding): void {
    if (holder.isRevoked === undefined) return;
    const rights = holder.lasting ?? holder;
    const authorize = (): Refusal | undefined => holding.authorize(rights);
    this.#forget(key);
    if (rights.rules !== undefined && authorize() !== undefined) return release();
    const { user } = rights;
    if (this.#holdings.size >= holdingsMax || this.#usage.of(user).rows >= holdingsMax * userShare) return;
    const unwatch = this.onRefused(rights, authorize, () => {
      this.#forget(key);
      release();
    });
    this.#holdings.set(key, { user, untilMs: this.#clock.monotonicMs() + forMs, unwatch });
    this.#usage.add(user, 1);
  }

  #forget(key: string): void {
    const holding = this.#holdings.get(key);
    if (holding === undefined) return;
    holding.unwatch();
    this.#usage.add(holding.user, -1);
    this.#holdings.delete(key);
  }

  #check(): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [key, { untilMs }] of this.#holdings) if (untilMs < nowMs) this.#forget(key);
    this.#wake();
    for (const watch of this.#watches) {
      // In a gateway worker, any read can apply a change, so the dependencies must be read before the rights.
      this.#suspend(watch);
      const { rules } = watch.rights;
      const isRevoked = rules === undefined && watch.rights.isRevoked === true;
      if (isRevoked) this.#unwatch(watch);
      if (!isRevoked && (rules === undefined || rules === watch.rules)) continue;
      watch.rules = rules;
      try {
        watch.onChange();
      } catch (error) {
        this.#onInternalError(error);
      }
    }
    if (this.#watches.size + this.#dormant.size > 0) return;
    this.#timer?.[Symbol.dispose]();
    this.#timer = undefined;
  }

  #suspend(watch: Watch): void {
    const { dependencies } = watch.rights;
    if (dependencies === undefined) return;
    const dormant = this.#dormant.get(dependencies) ?? { values: dependencies(), watches: new Set() };
    this.#dormant.set(dependencies, dormant);
    dormant.watches.add(watch);
    this.#watches.delete(watch);
  }

  /** Resumes the watches whose dependencies have changed. */
  #wake(): void {
    for (const [dependencies, { values, watches }] of this.#dormant) {
      if (dependencies().every((value, at) => value === values[at])) continue;
      this.#dormant.delete(dependencies);
      for (const watch of watches) this.#watches.add(watch);
    }
  }
}
