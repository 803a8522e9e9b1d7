import type { ClusterBackend } from '../../gateway/backend.ts';
import type { CallLimits } from '../../gateway/call-limits.ts';
import { hasLeader } from '../../gateway/forward/every-group.ts';
import { expireSubscription, listConsumers, offsetsExpired } from '../../gateway/operations/offsets.ts';
import { isSubscriptionGroup } from '../../model/generated-groups.ts';
import type { GroupTopic } from '../../model/groups.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { ExpiryVerdict } from '../../store/leader/idle/idle-expiry.ts';
import type { ConsumersByTopic } from '../../store/leader/retention/remote-consumers.ts';
import type { Leader } from '../../store/leader/leader.ts';

interface Deps {
  readonly clock: Clock;
  readonly backend: Pick<ClusterBackend, 'call' | 'view'>;
}

const confirmTimeoutMs = 5000;
/** Retention waits for this call, even while the disk is filling up. */
const listTimeoutMs = 1000;

/** Before the leader expires idle offsets or messages, asks the other broker groups, which may know of a consumer. */
export class ExpiryConfirmer implements Disposable {
  readonly #deps: Deps;
  readonly #calls = new Set<AbortController>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** The caller passes undefined when the broker steps down. */
  lead(session: Leader | undefined): void {
    for (const call of this.#calls) call.abort();
    if (session === undefined) return;
    session.idleExpiry.confirm = (offsets) =>
      this.#within(confirmTimeoutMs, (limits) => this.#confirm(offsets, limits));
    session.trims.remoteConsumers.fetch = (brokerGroup, topics) => this.#list(brokerGroup, topics);
  }

  [Symbol.dispose](): void {
    this.lead(undefined);
  }

  async #confirm(offsets: GroupTopic, limits: CallLimits): Promise<ExpiryVerdict> {
    const { backend } = this.#deps;
    const expired = await backend.call(offsetsExpired, offsets, limits);
    if (expired.kind !== 'done' || !expired.value) return 'unconfirmed';
    if (!isSubscriptionGroup(offsets.topic, offsets.group)) return 'expired';
    const ended = await backend.call(expireSubscription, offsets, limits);
    if (ended.kind !== 'done') return 'unconfirmed';
    return ended.value ? 'expired' : 'active';
  }

  async #list(brokerGroup: string, topics: readonly string[]): Promise<ConsumersByTopic | undefined> {
    const { backend } = this.#deps;
    if (!backend.view.groups.some((group) => group.name === brokerGroup && hasLeader(group)))
      return undefined;
    const outcome = await this.#within(listTimeoutMs, (limits) =>
      backend.call(listConsumers, { brokerGroup, topics }, limits),
    );
    return outcome.kind === 'done' ? outcome.value : undefined;
  }

  async #within<T>(timeoutMs: number, run: (limits: CallLimits) => Promise<T>): Promise<T> {
    const call = new AbortController();
    this.#calls.add(call);
    try {
      return await run({ deadlineMs: this.#deps.clock.monotonicMs() + timeoutMs, signal: call.signal });
    } finally {
      this.#calls.delete(call);
    }
  }
}
