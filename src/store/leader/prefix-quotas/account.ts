import type { PrefixQuota, PrefixUsage } from '../../../model/prefix-quotas.ts';
import type { TopicState } from '../../topics/topics.ts';
import { SendRate } from './send-rate.ts';

/**
 * Draining commits may raise the held bytes to this multiple of what the full quota held. An input counts until all earlier messages of
 * its queue are acknowledged, so even outputs of the same size can need twice the space.
 */
const drainFactor = 3;

/** A topic that counts for at least one quota. */
export interface Member {
  readonly topic: TopicState;
  readonly accounts: readonly Account[];
  /** Whether the topic counts against `maxTopics` in this broker group. */
  readonly isCounted: boolean;
  heldBytes: number;
}

/** The usage of one prefix quota. */
export class Account {
  quota: PrefixQuota;
  readonly rate: SendRate;
  /** The members that hold bytes, starting with the one that has waited longest for a measurement. */
  readonly holding = new Set<Member>();
  /** The members whose messages from before this process started are still being measured. */
  readonly measuring = new Set<Member>();
  /** The applied index at which the quota was last found full and measured again. */
  measuredIndex = -1;
  topics = 0;
  /** The size of the admitted sends that have not been applied. */
  queuedBytes = 0;
  #heldBytes = 0;
  #others: PrefixUsage = { heldBytes: 0, sendBytes: 0, topics: 0 };
  #otherSenders = 0;
  /** The held bytes at which draining commits are refused. It is set while the quota is full. */
  #ceilingBytes: number | undefined;

  constructor(quota: PrefixQuota, nowMs: number) {
    this.quota = quota;
    this.rate = new SendRate(nowMs);
    this.#limitRate(nowMs);
  }

  change(quota: PrefixQuota, nowMs: number): void {
    if (quota.maxHeldBytes !== this.quota.maxHeldBytes) this.#ceilingBytes = undefined;
    this.quota = quota;
    this.#limitRate(nowMs);
  }

  /** Replaces the usage of the other broker groups. */
  setOthers(reports: readonly PrefixUsage[], nowMs: number): void {
    const sum = (field: keyof PrefixUsage): number => reports.reduce((total, each) => total + each[field], 0);
    this.#others = { heldBytes: sum('heldBytes'), sendBytes: sum('sendBytes'), topics: sum('topics') };
    this.#otherSenders = reports.filter(({ sendBytes }) => sendBytes > 0).length;
    this.#limitRate(nowMs);
    if (!this.isFull) this.#ceilingBytes = undefined;
  }

  #limitRate(nowMs: number): void {
    const limit = this.quota.maxSendBytes;
    if (limit === undefined) this.rate.setLimit(undefined, nowMs);
    else
      this.rate.setLimit(Math.max(limit - this.#others.sendBytes, limit / (1 + this.#otherSenders)), nowMs);
  }

  /** Must be called before the member's own `heldBytes` changes. */
  setHeld(member: Member, heldBytes: number): void {
    this.#heldBytes += heldBytes - member.heldBytes;
    if (heldBytes > 0) this.holding.add(member);
    else this.holding.delete(member);
    if (!this.isFull) this.#ceilingBytes = undefined;
  }

  /** Whether `maxHeldBytes` cannot be checked yet, because the held bytes may be too low. */
  get isMeasuring(): boolean {
    return this.measuring.size > 0 && this.quota.maxHeldBytes !== undefined;
  }

  get isFull(): boolean {
    return this.#totalBytes >= (this.quota.maxHeldBytes ?? Infinity);
  }

  /** Whether the full quota still has room for the outputs of messages that its consumers settle. */
  admitsDraining(): boolean {
    this.#ceilingBytes ??= drainFactor * this.#totalBytes;
    return this.#totalBytes < this.#ceilingBytes;
  }

  get #totalBytes(): number {
    return this.#heldBytes + this.queuedBytes + this.#others.heldBytes;
  }

  /** Returns this broker group's part of the usage. */
  local(nowMs: number): PrefixUsage {
    const heldBytes = this.#heldBytes + this.queuedBytes;
    return { heldBytes, sendBytes: this.rate.recent(nowMs), topics: this.topics };
  }

  /** Returns the usage in the whole cluster. */
  total(nowMs: number): PrefixUsage {
    return {
      heldBytes: this.#totalBytes,
      sendBytes: this.rate.recent(nowMs) + this.#others.sendBytes,
      topics: this.topics + this.#others.topics,
    };
  }
}
