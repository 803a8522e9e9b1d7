import type { Outcome } from '../errors/outcome.ts';
import type { Clock } from '../runtime/clock.ts';
import type { Operation } from './operations/operation.ts';
import type { TopicConfig } from '../model/topics.ts';
import type { ClusterView } from '../model/cluster.ts';
import type { CallLimits } from './call-limits.ts';

/** The gateway's interface to the cluster. */
export interface ClusterBackend {
  /** The clock that all deadlines refer to. The gateway and its fronts take their time and timers from it. */
  readonly clock: Clock;
  readonly view: ClusterView;
  /**
   * Routes the request to the leaders of the relevant broker groups. Waits for elections and retries until the deadline. Retrying
   * a send is safe, because the leader deduplicates it. A request that may have taken effect is never reported as refused.
   */
  call<Req, Res>(operation: Operation<Req, Res>, request: Req, limits: CallLimits): Promise<Outcome<Res>>;
  /**
   * Returns the topic's settings from the cluster view, or from the leaders if the view lacks the topic. The value is undefined
   * if the topic does not exist.
   */
  lookupTopic(topic: string, limits: CallLimits): Promise<Outcome<TopicConfig | undefined>>;
  /**
   * Gives back the leased messages in `result`. Call this method if the result could not be delivered to the client, so that the
   * messages do not stay invisible until their leases expire. Returns immediately and ignores failures.
   */
  giveBack<Req, Res>(operation: Operation<Req, Res>, request: Req, result: Res): void;
  clientAlive(clientId: string): void;
  clientGone(clientId: string): void;
  /**
   * Reports to the leaders that a client's connection broke. The client may still be alive, but responses with leased messages
   * may not have reached it. Leases from the last `agoMs` are not affected.
   */
  clientCutOff(clientId: string, agoMs?: number): void;
}
