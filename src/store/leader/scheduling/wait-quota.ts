import { quotaSpecs, userShare } from '../../../config/quotas.ts';
import { refusedAtLimit, type Refusal } from '../../../errors/outcome.ts';
import type { Refusals } from '../../../metrics/refusals.ts';
import { Counts, type Quota } from '../../quota.ts';
import type { Quotas } from '../quotas.ts';

/** Whose request waits. A request without a consumer group counts against its topic instead. */
export interface WaitOwner {
  readonly user?: string;
  readonly group?: string;
  readonly topic: string;
}

/** Limits one kind of long poll. Beside the quota's share per user, a consumer group may take 80 % of what the others leave. */
export class WaitQuota {
  readonly #quota: Quota;
  readonly #refusals: Refusals;
  readonly #users = new Counts();
  readonly #groups = new Counts();
  readonly #topics = new Counts();

  constructor(
    { quotas, refusals }: { readonly quotas: Quotas; readonly refusals: Refusals },
    name: 'waitingReceives' | 'waitingPulls' | 'waitingReaders',
  ) {
    this.#quota = quotas.track(name, this.#users);
    this.#refusals = refusals;
  }

  get size(): number {
    return this.#users.total();
  }

  /** Returns and counts a refusal if another request of this owner may not wait. */
  refusal(owner: WaitOwner): Refusal | undefined {
    const refusal = this.#quota.refusal(owner.user ?? '') ?? this.#shareRefusal(owner);
    if (refusal !== undefined) this.#refusals.count('polls');
    return refusal;
  }

  add({ user = '', group = '', topic }: WaitOwner, change: 1 | -1): void {
    this.#users.add(user, change);
    if (group === '') this.#topics.add(topic, change);
    else this.#groups.add(group, change);
  }

  #shareRefusal({ group = '', topic }: WaitOwner): Refusal | undefined {
    const { name, max } = this.#quota;
    const held = group === '' ? this.#topics.of(topic) : this.#groups.of(group);
    if (held === 0 || held + 1 <= (max - this.size + held) * userShare) return undefined;
    this.#quota.refusals += 1;
    const { noun, advice } = quotaSpecs[name];
    const who = group === '' ? `topic ${topic}` : `consumer group ${group}`;
    const key = `limits.${name}`;
    return refusedAtLimit(key, 'OVERLOADED', `${who} has too many ${noun}; ${advice}, or raise ${key}`);
  }
}
