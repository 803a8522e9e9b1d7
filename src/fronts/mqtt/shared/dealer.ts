import type { LeasedMessage, Settlements } from '../../../gateway/api.ts';
import type { SharedMember } from '../delivery/contracts.ts';

/** Distributes the leased messages of a shared subscription round-robin among this broker's members that have room. */
export class Dealer {
  /** The member that has waited longest comes first. */
  readonly #members = new Set<SharedMember>();
  readonly #settlements: Pick<Settlements, 'settle'>;
  readonly #onSettled: () => void;
  readonly #inFlight = new Set<LeasedMessage>();
  #waiting: LeasedMessage[] = [];
  #hasProgressed = false;

  constructor(settlements: Pick<Settlements, 'settle'>, onSettled: () => void) {
    this.#settlements = settlements;
    this.#onSettled = onSettled;
  }

  get wantsMessages(): boolean {
    if (this.#waiting.length > 0) return false;
    for (const member of this.#members) if (member.hasRoom) return true;
    return false;
  }

  /** The number of messages that members have received and not yet acknowledged. */
  get inFlight(): number {
    return this.#inFlight.size;
  }

  /** The messages that are in flight or waiting for a member, oldest first. */
  get held(): LeasedMessage[] {
    return [...this.#inFlight, ...this.#waiting];
  }

  ready(member: SharedMember): void {
    this.#members.add(member);
    this.#deal();
  }

  remove(member: SharedMember): void {
    this.#members.delete(member);
    if (this.#members.size === 0) this.#release();
  }

  add(messages: readonly LeasedMessage[]): void {
    for (const leased of messages) {
      // QoS 0 means at most once, and a broker may have sent the message before it lost the lease.
      if (leased.message.qos === 0 && leased.attempt > 1) this.#settlements.settle(leased, 'accepted');
      else this.#waiting.push(leased);
    }
    this.#deal();
    if (this.#members.size === 0) this.#release();
  }

  /** Gives back the waiting messages if no member has accepted one since the last call, so that other brokers' members get them. */
  releaseIfStalled(): void {
    if (!this.#hasProgressed) this.#release();
    this.#hasProgressed = false;
  }

  #release(): void {
    for (const leased of this.#waiting) this.#settlements.settle(leased, 'released');
    this.#waiting = [];
  }

  #deal(): void {
    for (let leased = this.#waiting.shift(); leased !== undefined; leased = this.#waiting.shift()) {
      if (!this.#place(leased)) return void this.#waiting.unshift(leased);
      this.#hasProgressed = true;
    }
  }

  /** Returns false if no member has room. */
  #place(leased: LeasedMessage): boolean {
    let isRejected = false;
    for (const member of this.#members) {
      const result = member.hasRoom ? this.#offer(member, leased) : 'full';
      isRejected ||= result === 'rejected';
      if (result !== 'accepted') continue;
      if (this.#members.delete(member)) this.#members.add(member);
      return true;
    }
    // The retry policy delays the next attempt, and finally moves the message to the dead-letter topic.
    if (isRejected) this.#settlements.settle(leased, 'failed');
    return isRejected;
  }

  #offer(member: SharedMember, leased: LeasedMessage): 'accepted' | 'rejected' | 'full' {
    const offer = { isOpen: true, isRejected: false };
    this.#inFlight.add(leased);
    const isTaken = member.offer(leased.message, (isConsumed) => {
      this.#inFlight.delete(leased);
      if (isConsumed) this.#settlements.settle(leased, 'accepted');
      else if (offer.isOpen) offer.isRejected = true;
      else this.#settlements.settle(leased, 'abandoned');
      if (!offer.isOpen) this.#onSettled();
    });
    offer.isOpen = false;
    if (isTaken) return offer.isRejected ? 'rejected' : 'accepted';
    this.#inFlight.delete(leased);
    return 'full';
  }
}
