import type { ClusterBackend } from '../gateway/backend.ts';
import { expireSubscription, offsetsExpired } from '../gateway/operations/offsets.ts';
import { isSubscriptionGroup } from '../model/generated-groups.ts';
import type { GroupTopic } from '../model/groups.ts';
import type { Clock } from '../runtime/clock.ts';
import type { ExpiryVerdict } from '../store/leader/idle/idle-expiry.ts';
import type { LeaderSession } from '../store/leader/session.ts';

interface Deps {
  readonly clock: Clock;
  readonly backend: Pick<ClusterBackend, 'call'>;
}

const timeoutMs = 5000;

/** Confirms the leader's idle expiries with the other broker groups, which may know of a consumer. Without a response, nothing expires. */
export class ExpiryConfirmer implements Disposable {
  readonly #deps: Deps;
  readonly #calls = new Set<AbortController>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** The caller passes undefined when the broker steps down. */
  lead(session: LeaderSession | undefined): void {
    for (const call of this.#calls) call.abort();
    if (session !== undefined) session.idleExpiry.confirm = (offsets) => this.#confirm(offsets);
  }

  [Symbol.dispose](): void {
    this.lead(undefined);
  }

  async #confirm(offsets: GroupTopic): Promise<ExpiryVerdict> {
    const { backend, clock } = this.#deps;
    const call = new AbortController();
    this.#calls.add(call);
    const limits = { deadlineMs: clock.monotonicMs() + timeoutMs, signal: call.signal };
    try {
      const expired = await backend.call(offsetsExpired, offsets, limits);
      if (expired.kind !== 'done' || !expired.value) return 'unconfirmed';
      if (!isSubscriptionGroup(offsets.topic, offsets.group)) return 'expired';
      const ended = await backend.call(expireSubscription, offsets, limits);
      if (ended.kind !== 'done') return 'unconfirmed';
      return ended.value ? 'expired' : 'active';
    } finally {
      this.#calls.delete(call);
    }
  }
}
