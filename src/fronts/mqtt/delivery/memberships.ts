import type { StoredMqttMessage } from '../../../model/mqtt/message.ts';
import type { StoredSubscription } from '../../../model/mqtt/subscriptions.ts';
import { type Problem, reason } from '../wire/packets.ts';
import type { Membership, Recipient, SharedMember, SubscribersOptions } from './contracts.ts';
import { idsOf, lowerQos } from './cursor.ts';
import type { SubscriptionTable } from './subscription-table.ts';
import type { Window } from './window.ts';

export interface MembershipsOwner {
  readonly options: SubscribersOptions;
  readonly recipient: Pick<Recipient, 'maySubscribe' | 'quotaUser'>;
  readonly window: Window;
  readonly subscriptions: SubscriptionTable;
  /** Whether the connection accepts messages from shared subscriptions now, if its window has room. */
  readonly acceptsShared: boolean;
}

const unsupported: Problem = {
  code: reason.implementationSpecificError,
  text: 'this broker does not serve shared subscriptions',
};

/** Connects one connection's window to its shared subscriptions. */
export class Memberships {
  readonly #owner: MembershipsOwner;
  /** By topic filter. */
  readonly #joined = new Map<string, Membership>();
  #isClosed = false;

  constructor(owner: MembershipsOwner) {
    this.#owner = owner;
  }

  /** Does nothing if the connection is already a member. */
  async join(filter: string): Promise<Problem | undefined> {
    if (this.#joined.has(filter)) return undefined;
    const result = (await this.#owner.options.shared?.join(filter, this.#member(filter))) ?? unsupported;
    if ('code' in result) return result;
    if (this.#isClosed) result.leave();
    else this.#joined.set(filter, result);
    return undefined;
  }

  /** Leaves the shared subscriptions that the session no longer has. */
  prune(): void {
    for (const [filter, membership] of this.#joined) {
      if (this.#subscription(filter) !== undefined) continue;
      this.#joined.delete(filter);
      membership.leave();
    }
  }

  ready(): void {
    for (const membership of this.#joined.values())
      if (this.#owner.acceptsShared && this.#owner.window.hasRoom(0)) membership.ready();
  }

  close(): void {
    this.#isClosed = true;
    for (const membership of this.#joined.values()) membership.leave();
    this.#joined.clear();
  }

  #subscription(filter: string): StoredSubscription | undefined {
    return this.#owner.subscriptions.get(filter);
  }

  #member(filter: string): SharedMember {
    const { window, recipient } = this.#owner;
    /** Returns the subscription if it can accept a message of any QoS. */
    const available = (): StoredSubscription | undefined => {
      const subscription = this.#owner.acceptsShared ? this.#subscription(filter) : undefined;
      return subscription !== undefined && window.hasRoom(0) && window.hasRoom(subscription.qos)
        ? subscription
        : undefined;
    };
    return {
      user: recipient.quotaUser,
      get hasRoom() {
        // A member that has lost its right would reject every message, and use up the messages' attempts (S45).
        return available() !== undefined && recipient.maySubscribe(filter);
      },
      offer(message: StoredMqttMessage, settle) {
        const subscription = available();
        if (subscription === undefined) return false;
        const qos = lowerQos(subscription.qos, message.qos);
        const retain = subscription.retainAsPublished && message.retain;
        window.send(message, { qos, retain, subscriptionIds: idsOf(subscription) }, settle);
        return true;
      },
    };
  }
}
