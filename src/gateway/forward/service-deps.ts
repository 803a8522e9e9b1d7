import type { Refusals } from '../../metrics/refusals.ts';
import type { MemoryBudget } from '../../net/memory/budget.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { BrokerGroupLeader } from '../../store/leader/leader.ts';
import type { LeaderHint } from './frames.ts';
import type { Dial } from './streams.ts';
import type { RequestLimits } from './request-budget.ts';

/** The clock and network that a router uses. Simulations substitute their own. */
export interface RouterPlatform {
  readonly clock: Clock;
  readonly dial: Dial;
}

/**
 * The limits of one stream on which a gateway forwards requests to a leader. Both ends enforce the limits and refuse excess
 * requests with OVERLOADED. The defaults must not be lower than the gateway's total limits (`RouterDeps.callLimits`). Otherwise
 * one topic could fill a stream, because only the total limits are shared fairly among topics.
 */
export interface ForwardLimits extends RequestLimits {
  /** The maximum number of requests that await a response. @default 65536 */
  readonly requests: number;
  /** The maximum total size of the requests that await a response. @default 128 MiB */
  readonly bytes: number;
  /**
   * The maximum total size of the responses that the leader buffers because the gateway is not reading them. Above this limit,
   * receives and large reads wait at the leader. @default 64 MiB
   */
  readonly unsentBytes: number;
}
export const defaultForwardLimits: ForwardLimits = {
  requests: 65_536,
  polls: 1_048_576,
  bytes: 128 * 1024 * 1024,
  unsentBytes: 64 * 1024 * 1024,
};

export interface ForwardServiceDeps {
  readonly clock: Clock;
  /** The name of this broker's own broker group. Requests for another broker group are refused with NOT_LEADER. */
  readonly groupName: string;
  /**
   * Returns the object that runs requests on this broker while it leads the broker group. Returns undefined if this broker is not
   * the leader.
   */
  readonly localLeader: (group: string) => BrokerGroupLeader | undefined;
  /** Returns the broker group's current leader according to this broker. */
  readonly leaderHint: (group: string) => LeaderHint;
  readonly limits?: ForwardLimits;
  /** Counts requests that are refused because a limit is reached. */
  readonly refusals?: Refusals;
  /** The budget against which large requests count while they are in flight. @default none */
  readonly memory?: MemoryBudget | undefined;
}
