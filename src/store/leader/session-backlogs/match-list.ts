import type { StoredMqttMessage } from '../../../model/mqtt/message.ts';
import { countBelow } from '../../sessions/saved-messages.ts';

/** Which messages a subscription receives. */
export interface Interest {
  readonly filter: string;
  /** Only a connected client receives QoS 0 messages. */
  readonly includesQos0: boolean;
  /** With No Local, the list also records the senders, so that each session can exclude its own messages. */
  readonly noLocal: boolean;
}

/** The offsets of the waiting messages that match an interest. All sessions with that interest share the list. */
export class MatchList {
  readonly filter: string;
  /** Ascending, and complete up to the offset `next`. */
  offsets: number[] = [];
  next = 0;
  /** The lowest offset that a session needs in the current sweep, and the name of that session. */
  neededFrom = Infinity;
  neededBy = '';
  /** No listed message expires before this time. */
  nextExpiryMs = Infinity;
  readonly #interest: Interest;
  #expiresMs: number[] = [];
  #senders: string[] = [];
  #from = Infinity;

  constructor(interest: Interest) {
    this.filter = interest.filter;
    this.#interest = interest;
  }

  /** Makes the list start at `neededFrom`. If that is below its current start, the list must be scanned again. */
  rebase(): void {
    const isCovered = this.neededFrom >= this.#from;
    const obsolete = isCovered ? countBelow(this.offsets, this.neededFrom) : this.offsets.length;
    this.offsets.splice(0, obsolete);
    this.#expiresMs.splice(0, obsolete);
    this.#senders.splice(0, obsolete);
    this.next = Math.max(isCovered ? this.next : 0, this.neededFrom);
    this.#from = this.neededFrom;
  }

  /** Offers a message whose name matches the filter, and returns whether it was added. */
  offer({ offset, qos, sender, storedMs, expirySeconds = Infinity }: StoredMqttMessage): boolean {
    const { includesQos0, noLocal } = this.#interest;
    if (offset < this.next || (qos === 0 && !includesQos0)) return false;
    const expiresMs = storedMs + expirySeconds * 1000;
    this.offsets.push(offset);
    this.#expiresMs.push(expiresMs);
    if (noLocal) this.#senders.push(sender);
    this.nextExpiryMs = Math.min(this.nextExpiryMs, expiresMs);
    this.next = offset + 1;
    return true;
  }

  count(from: number, to: number): number {
    return Math.max(0, countBelow(this.offsets, to) - countBelow(this.offsets, from));
  }

  between(from: number, to: number): number[] {
    return this.offsets.slice(countBelow(this.offsets, from), countBelow(this.offsets, to));
  }

  /** Like `between`, but without the messages that No Local withholds from the session. */
  waitingFor(session: string, from: number, to: number): number[] {
    const start = countBelow(this.offsets, from);
    return this.between(from, to).filter((_, at) => this.#senders[start + at] !== session);
  }

  /** Returns the first listed offset at or above `from`, or Infinity. */
  ceiling(from: number): number {
    return this.offsets[countBelow(this.offsets, from)] ?? Infinity;
  }

  /** Removes messages, and returns their number. */
  remove(isGone: (offset: number, expiresMs: number) => boolean): number {
    const kept = this.offsets.map((offset, at) => !isGone(offset, this.#expiresMs[at] ?? Infinity));
    this.offsets = this.offsets.filter((_, at) => kept[at] === true);
    this.#expiresMs = this.#expiresMs.filter((_, at) => kept[at] === true);
    this.#senders = this.#senders.filter((_, at) => kept[at] === true);
    this.nextExpiryMs = this.#expiresMs.reduce((lowest, ms) => Math.min(lowest, ms), Infinity);
    return kept.length - this.offsets.length;
  }
}
