import type { Origin, PollCall } from '../../gateway/api.ts';
import type { Serializable } from '../../net/joined-messages.ts';
import type { CallHeaders } from '../grpc/headers.ts';

/** The headers, deadline and connection of one RPC, independent of the transport that serves it. */
export interface CallContext extends CallHeaders, PollCall, Origin {}

/** The serialized responses of one streaming RPC. */
export interface StreamResponse {
  readonly frames: Iterable<Serializable>;
  /** The stored messages from which the frames are encoded. */
  readonly retained?: readonly Buffer[];
  /** Called if the connection broke before the last frame was written, or if a frame could not be encoded. */
  readonly undelivered?: () => void;
  /** Called exactly once, when all frames have been written or dropped and so no longer occupy memory. */
  readonly over?: () => void;
}
