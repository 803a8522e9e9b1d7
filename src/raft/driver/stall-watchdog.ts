import type { CoreStatus } from '../core/status.ts';
import type { Index, NodeId, Term } from '../core/types.ts';
import type { Transport } from './transport/transport.ts';

const checkIntervalMs = 1000;
/**
 * The watchdog waits at least this long before it resets the connections to a stalled follower. The value is above 10 s, so that
 * the transport can first replace a silent connection by itself.
 */
const timeoutMsMin = 15_000;
/**
 * The watchdog waits at least this many election timeouts before it resets the connections to a stalled follower. The value must
 * exceed 4, because a healthy follower's acknowledgement may wait for two disk writes. Each write may take two election timeouts
 * before the follower reports that it is busy.
 */
const electionTimeoutsMin = 5;
/** If a connection reset does not help a stalled follower, the wait before the next reset doubles, at most this many times. */
const doublingsMax = 4;
/**
 * Large appends are sent in pieces, and a follower normally does not count as stalled while pieces keep arriving. After this many
 * pieces without an acknowledged entry, the watchdog assumes that the follower is dropping them. A healthy follower stays below
 * the limit, even if it receives the largest frame and a full flow control window.
 */
const piecesMax = 1024;

type Peer = CoreStatus['peers'][number];

/** The subset of a pino logger that the watchdog uses. */
export interface StallLogger {
  info(fields: Readonly<Record<string, unknown>>, message: string): void;
  warn(fields: Readonly<Record<string, unknown>>, message: string): void;
}

interface WatchdogDeps {
  readonly status: () => Pick<CoreStatus, 'term' | 'last' | 'peers'>;
  readonly transport: Pick<Transport, 'resetLinks' | 'deliveredPieces'>;
  readonly logger: StallLogger;
}

/** Describes a follower that is behind the leader. The record is discarded as soon as the follower's acknowledged index changes. */
interface Lag {
  readonly term: Term;
  readonly match: Index;
  /**
   * How long the follower has lagged without a known reason. The watchdog adds one interval per check instead of reading a clock,
   * so that suspensions of this process do not count.
   */
  ms: number;
  /** The value of the `ms` field at which the current timeout started. The connections are reset when that timeout expires. */
  timeoutFromMs: number;
  resets: number;
  /**
   * How many pieces of large appends had reached the follower at the last check. `piecesAtReset` is that count at the last
   * connection reset, or at the start of the lag if there was no reset.
   */
  pieces: number;
  piecesAtReset: number;
  /** True if the lag has no known reason. It is false while the follower is unresponsive, busy or being seeded. */
  unexplained: boolean;
}

/**
 * Resets the leader's connections to a follower that responds to heartbeats but acknowledges no entries (R63). The watchdog
 * monitors the follower's last acknowledged index, so it also catches faults that the transport cannot detect.
 */
export class StallWatchdog {
  readonly #electionTimeoutMs: number;
  readonly #deps: WatchdogDeps;
  readonly #lags = new Map<NodeId, Lag>();
  #checkAt = -Infinity;

  constructor(electionTimeoutMs: number, deps: WatchdogDeps) {
    this.#electionTimeoutMs = electionTimeoutMs;
    this.#deps = deps;
  }

  /** The stalled followers, each with the time in ms for which it has acknowledged no entries. */
  get stalls(): ReadonlyMap<NodeId, number> {
    const stalled = [...this.#lags].filter(([, lag]) => lag.resets > 0 && lag.unexplained);
    return new Map(stalled.map(([id, lag]) => [id, lag.ms]));
  }

  /**
   * Checks the followers for stalls, at most about once a second.
   * @param now monotonic time in ms
   */
  tick(now: number): void {
    if (now < this.#checkAt) return;
    // Schedule the next check from this check's planned time, so that late ticks cause no drift. After a long delay, schedule it
    // from now instead, so that missed checks are skipped.
    this.#checkAt = (now - this.#checkAt < checkIntervalMs / 2 ? this.#checkAt : now) + checkIntervalMs;
    const { term, last, peers } = this.#deps.status();
    for (const [id, lag] of this.#lags) {
      const match = lag.term === term ? peers.find((peer) => peer.id === id)?.match : undefined;
      if (match === lag.match) continue;
      this.#lags.delete(id);
      if (match !== undefined && match > lag.match && lag.resets > 0)
        this.#deps.logger.info(
          { peer: id, match, resets: lag.resets },
          'a stalled follower replicates again',
        );
    }
    for (const peer of peers) if (peer.match < last) this.#check(peer, { term, last, now });
  }

  #check(peer: Peer, { term, last, now }: { term: Term; last: Index; now: number }): void {
    const { id, match, next, state } = peer;
    const { transport, logger } = this.#deps;
    const pieces = transport.deliveredPieces(id);
    const lag = this.#lags.get(id);
    if (lag === undefined) {
      const start = { ms: 0, timeoutFromMs: 0, resets: 0, unexplained: false };
      this.#lags.set(id, { term, match, pieces, piecesAtReset: pieces, ...start });
      return;
    }
    lag.unexplained = now - peer.lastAckAt <= this.#electionTimeoutMs && state !== 'seed' && !peer.busy;
    if (lag.unexplained) lag.ms += checkIntervalMs;
    // Do not reset a link that is still delivering data. On a slow link, a large entry can take longer than the timeout, and a
    // reset would discard the part that has arrived.
    const transferring = pieces > lag.pieces && pieces - lag.piecesAtReset <= piecesMax;
    lag.pieces = pieces;
    if (transferring || !lag.unexplained) lag.timeoutFromMs = lag.ms;
    if (lag.ms - lag.timeoutFromMs < this.#timeoutMs(lag.resets)) return;
    lag.resets++;
    lag.timeoutFromMs = lag.ms;
    lag.piecesAtReset = pieces;
    logger.warn(
      { peer: id, stalledMs: lag.ms, state, match, next, last, resets: lag.resets },
      'a follower responds to heartbeats but confirms no entries; resetting the connections to it',
    );
    transport.resetLinks(id);
  }

  #timeoutMs(resets: number): number {
    const firstMs = Math.max(timeoutMsMin, electionTimeoutsMin * this.#electionTimeoutMs);
    return firstMs * 2 ** Math.min(resets, doublingsMax);
  }
}
