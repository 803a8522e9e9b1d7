import { done, mapDone, refused, type Failure, type Outcome, type Refusal } from '../../errors/outcome.ts';
import { detachedLimits } from '../../gateway/api.ts';
import type { Claim, ClaimChange, ClaimResult, StoredSubscription } from '../../model/sessions/claims.ts';
import { delay } from '../../runtime/clock.ts';
import { Holder } from '../holder.ts';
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

/** Acquires and releases the claims of a broker's connections. */
export class Claims {
  /** The owner of a claim is the function that closes its connection. */
  readonly holder: Holder<(failure: Failure) => void>;
  readonly #context: BrokerContext;
  #number = 0;

  constructor(context: BrokerContext, brokerName: string, onFailed: (failure: Failure) => void) {
    const { store, onInternalError } = context;
    this.#context = context;
    this.holder = new Holder({
      store,
      brokerName,
      onRevoked: (close) => close(revoked),
      onFailed,
      onInternalError,
    });
  }

  hold(request: ClaimRequest, onRevoked: (failure: Failure) => void): Promise<Outcome<HeldClaim>> {
    const change = this.#changeOf('hold', request);
    return this.holder.acquire(
      () => this.#acquire(change, request),
      (outcome, findMissed) => {
        if (outcome.kind !== 'done') return outcome;
        const { epoch, subscription } = outcome.value;
        if (epoch === 0 || findMissed(new Map([[epoch, onRevoked]])).length > 0) return revoked;
        this.holder.owners.set(epoch, onRevoked);
        return done({ subscription, release: () => this.#release(change, epoch) });
      },
    );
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
      holder: this.holder.id,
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
      await delay(this.#context.clock, lockedRetryMs, this.holder.signal);
    }
    return refused('NO_LEADER', 'the broker could not determine whether the name is in use; retry');
  }

  async #release(change: Change, epoch: number): Promise<Outcome<null>> {
    if (!this.holder.owners.delete(epoch) || this.holder.hasEnded) return done(null);
    const outcome = await this.#change({ ...change, action: 'release', subscription: null });
    if (outcome.kind !== 'done') this.holder.fail(outcome);
    return mapDone(outcome, () => null);
  }

  async #change(change: Change): Promise<Outcome<ClaimResult>> {
    const { store, retry } = this.#context;
    if (this.holder.hasEnded) return refused('CLOSED', 'the broker is closing its connections; reconnect');
    const outcome = await retry((limits) => store.changeClaim(change, limits));
    if (outcome.kind === 'done')
      for (const group of outcome.value.ended)
        await store.deleteEnded(group, detachedLimits(this.#context.clock, cleanUpMs));
    return outcome;
  }
}
