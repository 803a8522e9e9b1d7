import type { Failure } from '../../../errors/outcome.ts';
import type { ConsumeRequest } from '../../../proto/consume/requests.ts';
import type { ConsumeResponse } from '../../../proto/consume/responses.ts';

/**
 * A consumer's channel to one server, over which it receives messages and sends acks and nacks. Requests and responses have the
 * types of `flotilla.v1.Consume`. Once a transport has ended, it cannot be reopened.
 */
export interface ConsumeTransport extends Disposable {
  send(request: ConsumeRequest): void;
  /** Ends the transport gracefully, once the responses in flight have arrived. */
  finish?(): void;
}

export interface TransportListener {
  onResponse(response: ConsumeResponse): void;
  /**
   * Called once when the transport ends, but not if the owner has disposed of it. Any request that is still waiting for a
   * response has an unknown outcome. `failure` is undefined if the transport ended gracefully.
   */
  onEnd(failure?: Failure): void;
}
