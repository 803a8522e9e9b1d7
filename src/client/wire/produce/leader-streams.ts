import { setTimeout } from 'node:timers';
import type { Dialer } from '../../../net/dialer.ts';
import { partOfQueue } from '../../../model/placement.ts';
import { notInQueue, type Places } from '../../../proto/produce-wire.ts';
import { RenewedStream, type BrokerStream } from './broker-stream.ts';

/** The properties of a frame (produce request) that determine which broker group's leader stores it. */
export interface Placeable {
  /** The destination topic, as `name` or `namespace%name`. */
  readonly topic: string;
  /**
   * Returns the slice (hash slot), which selects the broker group if the topic is spread across several broker groups. Returns 0
   * for FIFO topics.
   */
  slice(): number;
}

/** The leaders of the broker groups that host a topic. */
interface TopicLeaders {
  /**
   * The address of each broker group's leader, keyed by the broker group's index in the topic's placement. Most topics have only
   * one broker group, with index 0.
   */
  readonly addresses: Map<number, string>;
  /**
   * Maps each slice (hash slot) to the broker group that most recently stored the slice's messages. The values are indexes into
   * the topic's placement. The map stays empty until a response shows that the topic has a second broker group.
   */
  readonly parts: Map<number, number>;
}

const connectTimeoutMs = 2000;
const retryMs = 30_000;
/**
 * The maximum number of topics whose leaders are cached. Sends to further topics go to any server, which forwards them to the
 * leader.
 */
export const topicsMax = 125_000;

/**
 * Maintains a producer's direct streams to broker group leaders, to avoid a forwarding hop. Each response names the leader that
 * stored the produce request. The producer then sends later requests for the same slice directly to that leader.
 *
 * Direct streams are only an optimization, because every server forwards requests to the right leader. While a direct stream is
 * opening or after it has failed, requests go through another server.
 */
export class LeaderStreams implements Disposable {
  readonly #dialer: Dialer;
  readonly #closed = new AbortController();
  /** The known leaders of each topic, keyed by `name` or `namespace%name`. */
  readonly #topics = new Map<string, TopicLeaders>();
  /** The stream for each leader address. The value is undefined while the stream is opening, or after it failed to open. */
  readonly #streams = new Map<string, BrokerStream | undefined>();
  /** How often each address occurs in `#topics`. */
  readonly #uses = new Map<string, number>();

  constructor(dialer: Dialer) {
    this.#dialer = dialer;
  }

  of(frame: Placeable): BrokerStream | undefined {
    const leaders = this.#topics.get(frame.topic);
    if (leaders === undefined) return undefined;
    const target = this.#to(leaders, leaders.parts.size === 0 ? 0 : frame.slice());
    if (target?.stream?.broken === undefined) return target;
    this.leave(target.address);
    return undefined;
  }

  has(target: BrokerStream): boolean {
    return this.#streams.get(target.address) === target;
  }

  /** Returns how many broker group leaders are known to store the topic's messages. The result is at least 1. */
  count(topic: string): number {
    return this.#topics.get(topic)?.addresses.size ?? 1;
  }

  waitingAt(topic: string, slice: number): number {
    const leaders = this.#topics.get(topic);
    return leaders === undefined ? 0 : (this.#to(leaders, slice)?.stream?.inFlight ?? 0);
  }

  /**
   * Records which leader stored a frame (produce request), and opens a direct stream to that leader if there is none. Does
   * nothing if the response does not name a leader.
   */
  learn(frame: Placeable, { leader: address, queueIds: [queueId = notInQueue] }: Places): void {
    const leaders = address === undefined ? undefined : this.#leadersOf(frame.topic);
    if (address === undefined || leaders === undefined) return;
    const { addresses, parts } = leaders;
    const part = queueId === notInQueue ? 0 : partOfQueue(queueId);
    if (part > 0 || parts.size > 0) parts.set(frame.slice(), part);
    if (!this.#streams.has(address)) void this.#open(address);
    const before = addresses.get(part);
    if (before === address) return;
    addresses.set(part, address);
    this.#countUse(address, 1);
    if (before !== undefined) this.#countUse(before, -1);
  }

  /** Stops using the direct stream to an address. The stream is closed after the requests in flight on it have their responses. */
  leave(address: string): void {
    void this.#streams.get(address)?.stream?.close();
    this.#streams.delete(address);
    if (!this.#uses.delete(address)) return;
    for (const [topic, { addresses }] of this.#topics) {
      for (const [part, known] of addresses) if (known === address) addresses.delete(part);
      if (addresses.size === 0) this.#topics.delete(topic);
    }
  }

  #to(leaders: TopicLeaders, slice: number): BrokerStream | undefined {
    return this.#streams.get(leaders.addresses.get(partOf(leaders, slice)) ?? '');
  }

  /**
   * Returns the cached leaders of a topic, and creates an empty cache entry for a new topic. Returns undefined if the cache is
   * full.
   */
  #leadersOf(topic: string): TopicLeaders | undefined {
    const known = this.#topics.get(topic);
    if (known !== undefined || this.#topics.size >= topicsMax) return known;
    const leaders: TopicLeaders = { addresses: new Map(), parts: new Map() };
    this.#topics.set(topic, leaders);
    return leaders;
  }

  #countUse(address: string, change: number): void {
    const uses = (this.#uses.get(address) ?? 0) + change;
    this.#uses.set(address, uses);
    if (uses === 0) this.leave(address);
  }

  [Symbol.dispose](): void {
    this.#closed.abort();
    for (const target of this.#streams.values()) void target?.stream?.[Symbol.asyncDispose]();
    this.#streams.clear();
  }

  async #open(address: string): Promise<void> {
    const { signal } = this.#closed;
    this.#streams.set(address, undefined);
    try {
      const target = await RenewedStream.connect(address, {
        dialer: this.#dialer,
        connectTimeoutMs,
        signal,
        inFlightMax: Number.POSITIVE_INFINITY,
      });
      if (this.#streams.has(address)) this.#streams.set(address, target);
      else await target.stream.close();
    } catch {
      // The leader may be down, or reachable only inside the cluster. Back off instead of reconnecting for every produce request.
      setTimeout(() => {
        if (this.#streams.get(address) === undefined) this.#streams.delete(address);
      }, retryMs).unref();
    }
  }
}

/**
 * Guesses which broker group owns a slice (hash slot), and returns that broker group's index in the topic's placement. If the
 * owner is unknown, the guess is the owner of the nearest known slice below, because broker groups own contiguous ranges of
 * slices.
 */
function partOf({ parts }: TopicLeaders, slice: number): number {
  for (let at = slice; at >= 0; at -= 1) {
    const part = parts.get(at);
    if (part !== undefined) return part;
  }
  return 0;
}
