import { setMaxListeners } from 'node:events';
import {
  done,
  mapDone,
  refused,
  unknown,
  type Failure,
  type Outcome,
  type Refusal,
} from '../../errors/outcome.ts';
import { detachedLimits } from '../../gateway/api.ts';
import type { Claim, ClaimChange, ClaimResult, StoredSubscription } from '../../model/sessions/claims.ts';
import type { WatchSessionsResult } from '../../model/sessions/requests.ts';
import { delay, systemClock } from '../../runtime/clock.ts';
import { newHolderId, revokedAmong, watchHolder } from '../holder-watch.ts';
import type { BrokerContext } from './context.ts';

export interface ClaimRequest extends Claim {
  readonly name: string;
  readonly user: string;
  /** The error message if another connection holds the claim. */
  readonly lockedText: string;
  /** Checks that the user may join, replace or delete the subscription that is stored under the name. */
  readonly authorize?: (stored: StoredSubscription) => Refusal | undefined;
}

export interface HeldClaim extends Claim {
  release(): Promise<Outcome<null>>;
}

type Change = Omit<ClaimChange, 'topic'>;

const lockedRetryMs = 150;
/** For this many attempts, a live holder may still release the claim, because a client can reconnect before its old connection has closed. */
const graceAttempts = 3;
const attemptsMax = 100;
export const cleanUpMs = 2500;
const revoked = refused(
  'CLOSED',
  "the connection's client id, subscription or temporary destination was taken over or deleted; reconnect",
);

/**
 * Holds the claims of a broker's connections under one holder id. If it no longer knows what the leader has stored, it ends, and
 * its connections must close. The leader then releases the remaining claims, and the front creates a new holder.
 */
export class ClaimHolder {
  /** Resolves once the cluster can store claims. */
  readonly ready: Promise<Outcome<null>>;
  readonly #context: BrokerContext;
  readonly #id: string;
  readonly #onFailed: (failure: Failure) => void;
  readonly #ended = new AbortController();
  readonly #byEpoch = new Map<number, (failure: Failure) => void>();
  /** For each hold in flight, the revocations that have arrived meanwhile. They may concern the claim that it acquires. */
  readonly #acquiring = new Set<WatchSessionsResult[]>();
  #number = 0;

  constructor(context: BrokerContext, brokerName: string, onFailed: (failure: Failure) => void) {
    this.#context = context;
    this.#id = newHolderId(brokerName);
    this.#onFailed = onFailed;
    setMaxListeners(0, this.#ended.signal);
    this.ready = context.retry((limits) => context.store.ensureTopic(limits));
    this.#watch().catch((error: unknown) => {
      context.onInternalError(error);
      this.#fail(unknown('an internal error occurred'));
    });
  }

  get hasEnded(): boolean {
    return this.#ended.signal.aborted;
  }

  end(): void {
    this.#ended.abort();
  }

  async hold(request: ClaimRequest, onRevoked: (failure: Failure) => void): Promise<Outcome<HeldClaim>> {
    const change = this.#changeOf('hold', request);
    const missed: WatchSessionsResult[] = [];
    this.#acquiring.add(missed);
    const outcome = await this.#acquire(change, request);
    this.#acquiring.delete(missed);
    if (outcome.kind === 'unknown') this.#fail(outcome);
    if (outcome.kind !== 'done') return outcome;
    const { epoch, subscription } = outcome.value;
    const own = new Map([[epoch, onRevoked]]);
    if (epoch === 0 || missed.some((result) => [...revokedAmong(own, result)].length > 0)) return revoked;
    this.#byEpoch.set(epoch, onRevoked);
    return done({ subscription, release: () => this.#release(change, epoch) });
  }

  async delete(request: ClaimRequest): Promise<Outcome<null>> {
    return mapDone(await this.#acquire(this.#changeOf('delete', request), request), () => null);
  }

  #changeOf(action: Change['action'], { name, user, subscription }: ClaimRequest): Change {
    return {
      action,
      name,
      user,
      subscription,
      holder: this.#id,
      number: (this.#number += 1),
      expectedGroup: '',
    };
  }

  /** Retries a locked claim until its holder has either proved to be alive, or has been silent for long enough to lose it. */
  async #acquire(change: Change, { authorize, lockedText }: ClaimRequest): Promise<Outcome<ClaimResult>> {
    let expectedGroup = '';
    let baseline = Infinity;
    for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
      const outcome = await this.#change({ ...change, expectedGroup });
      if (outcome.kind !== 'done' || outcome.value.state === 'done') return outcome;
      const { state, subscription, holderRequests } = outcome.value;
      if (holderRequests > baseline) return refused('RESOURCE_LOCKED', lockedText);
      const refusal = subscription === null ? undefined : authorize?.(subscription);
      if (refusal !== undefined) return refusal;
      expectedGroup = subscription === null ? '' : subscription.group;
      if (state === 'changed') continue;
      if (attempt >= graceAttempts) baseline = holderRequests;
      await delay(systemClock, lockedRetryMs, this.#ended.signal);
    }
    return refused('NO_LEADER', 'the broker could not determine whether the name is in use; retry');
  }

  async #release(change: Change, epoch: number): Promise<Outcome<null>> {
    if (!this.#byEpoch.delete(epoch) || this.hasEnded) return done(null);
    const outcome = await this.#change({ ...change, action: 'release', subscription: null });
    if (outcome.kind !== 'done') this.#fail(outcome);
    return mapDone(outcome, () => null);
  }

  async #change(change: Change): Promise<Outcome<ClaimResult>> {
    const { store, retry } = this.#context;
    if (this.hasEnded) return refused('CLOSED', 'the broker is closing its connections; reconnect');
    const outcome = await retry((limits) => store.changeClaim(change, limits));
    if (outcome.kind === 'done')
      for (const group of outcome.value.ended) await store.deleteEnded(group, detachedLimits(cleanUpMs));
    return outcome;
  }

  async #watch(): Promise<void> {
    const ready = await this.ready;
    if (ready.kind !== 'done') return this.#fail(ready);
    const failure = await watchHolder(this.#context.store, this.#id, this.#ended.signal, (result) => {
      for (const missed of this.#acquiring) missed.push(result);
      for (const [onRevoked] of revokedAmong(this.#byEpoch, result)) onRevoked(revoked);
    });
    if (failure !== undefined) this.#fail(failure);
  }

  #fail(failure: Failure): void {
    if (this.hasEnded) return;
    this.end();
    this.#onFailed(failure);
  }
}
