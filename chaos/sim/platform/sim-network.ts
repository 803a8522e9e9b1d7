import type { Choices, Stream } from '../choices.ts';
import type { EventLoop } from '../event-loop.ts';

/** The network conditions. Probabilities are per message. */
export interface NetworkConditions {
  readonly delayUs: number;
  /** The maximum random addition to the delay, as a number of doublings of `delayUs`. */
  readonly jitterDoublings: number;
  readonly loss: number;
  readonly duplicate: number;
  /** The maximum extra delay of a duplicate, which simulates a very stale message. */
  readonly zombieMs: number;
  readonly corrupt: number;
  /** Whether each link preserves message order. */
  readonly fifo: boolean;
}

export const calmNetwork: NetworkConditions = {
  delayUs: 200,
  jitterDoublings: 1,
  loss: 0,
  duplicate: 0,
  zombieMs: 0,
  corrupt: 0,
  fifo: true,
};

interface Link {
  readonly from: string;
  readonly to: string;
  readonly random: Stream;
  /** Whether the link drops all messages until it is healed. */
  cut: boolean;
  /** The arrival time of the last message, for FIFO links. */
  busyUntilUs: number;
  /** The link holds all messages until this time. */
  cloggedUntilUs: number;
}

interface Transmission {
  readonly run: () => void;
  readonly lost?: () => void;
}

const ignore = (): void => undefined;

/** Directed links between named endpoints. All message faults are applied here. */
export class SimNetwork {
  conditions: NetworkConditions = calmNetwork;
  onEffect: (effect: string) => void = () => undefined;
  /** Messages held by a clogged link arrive by this time, even if the link was healed earlier. */
  clogsEndUs = 0;
  readonly #loop: EventLoop;
  readonly #choices: Choices;
  readonly #links: Link[] = [];
  /** The links by sender, then by receiver. */
  readonly #linksFrom = new Map<string, Map<string, Link>>();
  /** For each sender, the time (µs) until which its log entries are dropped. */
  readonly #entriesLost = new Map<string, number>();
  /** The endpoints that can reach only each other. */
  #island: ReadonlySet<string> = new Set();

  constructor(loop: EventLoop, choices: Choices) {
    this.#loop = loop;
    this.#choices = choices;
  }

  /**
   * Delivers a request, a response or part of a stream. It travels over a connection, so it may be delayed or lost, but never
   * duplicated or corrupted.
   * @param lost called if the message is lost, which only the simulation can know
   */
  transmit(from: string, to: string, arrive: () => void, lost: () => void = ignore): void {
    const link = this.#link(from, to);
    const { cut } = link;
    if (cut || (this.conditions.loss > 0 && link.random.chance(this.conditions.loss))) {
      this.onEffect(cut ? 'message lost in a partition' : 'message lost');
      return lost();
    }
    this.#deliver(link, this.#delayUs(link), { run: arrive, lost });
  }

  /** Sends a Raft message, which may be corrupted, duplicated or lost. */
  send(from: string, to: string, bytes: Buffer, arrive: (bytes: Buffer) => void): void {
    const link = this.#link(from, to);
    const { random } = link;
    const { loss, duplicate, zombieMs, corrupt } = this.conditions;
    if (link.cut) return this.onEffect('message lost in a partition');
    if (loss > 0 && random.chance(loss)) return this.onEffect('message lost');
    let content = bytes;
    if (corrupt > 0 && bytes.length > 0 && random.chance(corrupt)) {
      content = damaged(bytes, random);
      this.onEffect('message corrupted');
    }
    this.#deliver(link, this.#delayUs(link), { run: () => arrive(content) });
    if (duplicate === 0 || !random.chance(duplicate)) return;
    this.onEffect('message duplicated');
    const later = this.#delayUs(link) + (zombieMs > 0 ? random.below(zombieMs * 1000) : 0);
    this.#deliver(link, later, { run: () => arrive(content) });
  }

  isCut(from: string, to: string): boolean {
    return this.#link(from, to).cut;
  }

  cut(from: string, to: string): void {
    this.#link(from, to).cut = true;
  }

  /** Cuts the links between these endpoints and all others, including clients that have not connected yet. */
  separate(island: readonly string[]): void {
    this.#island = new Set(island);
    for (const link of this.#links) link.cut ||= this.#leavesIsland(link.from, link.to);
  }

  /** Holds the link's in-flight and new messages for `ms`. */
  clog(from: string, to: string, ms: number): void {
    const link = this.#link(from, to);
    link.cloggedUntilUs = this.#loop.now + ms * 1000;
    this.clogsEndUs = Math.max(this.clogsEndUs, link.cloggedUntilUs);
    this.onEffect('link clogged');
  }

  /** For `ms`, drops every message from this sender that contains log entries. */
  loseEntries(from: string, ms: number): void {
    this.#entriesLost.set(from, this.#loop.now + ms * 1000);
  }

  losesEntries(from: string): boolean {
    if (this.#loop.now >= (this.#entriesLost.get(from) ?? 0)) return false;
    this.onEffect('entries lost');
    return true;
  }

  heal(): void {
    this.#island = new Set();
    for (const link of this.#links) {
      link.cut = false;
      link.cloggedUntilUs = 0;
    }
  }

  /** Heals the network, except the cuts for which `keep` returns true. */
  healExcept(keep: (from: string, to: string) => boolean): void {
    this.#entriesLost.clear();
    for (const link of this.#links) {
      link.cut &&= keep(link.from, link.to);
      link.cloggedUntilUs = 0;
    }
  }

  #deliver(link: Link, delayUs: number, what: Transmission): void {
    this.#loop.schedule(delayUs, undefined, () => {
      // A message that was in flight when the link was cut is also lost.
      if (link.cut) {
        this.onEffect('message lost in a partition');
        what.lost?.();
        return;
      }
      if (link.cloggedUntilUs > this.#loop.now) {
        this.#deliver(link, link.cloggedUntilUs - this.#loop.now + link.random.below(2000), what);
        return;
      }
      what.run();
    });
  }

  #delayUs(link: Link): number {
    const { delayUs, jitterDoublings, fifo } = this.conditions;
    const doublings = link.random.geometric(0.5, jitterDoublings);
    const delay = delayUs + link.random.below(delayUs << doublings);
    if (!fifo) return delay;
    const at = Math.max(this.#loop.now + delay, link.busyUntilUs + 1);
    link.busyUntilUs = at;
    return at - this.#loop.now;
  }

  #leavesIsland(from: string, to: string): boolean {
    return this.#island.has(from) !== this.#island.has(to);
  }

  #link(from: string, to: string): Link {
    let links = this.#linksFrom.get(from);
    if (links === undefined) this.#linksFrom.set(from, (links = new Map<string, Link>()));
    let link = links.get(to);
    if (link === undefined) {
      const random = this.#choices.stream(`link ${from}>${to}`);
      link = { from, to, random, cut: this.#leavesIsland(from, to), busyUntilUs: 0, cloggedUntilUs: 0 };
      links.set(to, link);
      this.#links.push(link);
    }
    return link;
  }
}

function damaged(bytes: Buffer, random: Stream): Buffer {
  const copy = Buffer.from(bytes);
  const at = random.below(copy.length);
  copy[at] = (copy[at] ?? 0) ^ (1 << random.below(8));
  return random.chance(0.2) ? copy.subarray(0, random.below(copy.length)) : copy;
}
