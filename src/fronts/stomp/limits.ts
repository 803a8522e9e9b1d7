import { limits as gatewayLimits } from '../../gateway/api.ts';

/** The limits of one STOMP connection. */
export const limits = {
  /** The size of a frame's command and header lines together. */
  headBytes: 64 << 10,
  headers: 256,
  bodyBytes: gatewayLimits.bodyBytes,
  /** The size of the padding that frames other than SEND may have in place of a body. */
  paddingBytes: 1024,
  subscriptions: 256,
  transactions: 64,
  /** The number of unacknowledged messages per subscription. */
  defaultPrefetch: 100,
  maxPrefetch: 1000,
  /** How long an auto-delete destination must be unused, so that its subscribers can reconnect or reach a new leader. */
  autoDeleteMs: 10_000,
  minHeartbeatMs: 1000,
  /** The number of frames in flight, and the size of their heads, at which the connection stops processing frames. */
  pendingFrames: 2048,
  pendingHeadBytes: 1 << 20,
  /** The size of the receipts queued for a client that does not read, at which the connection stops processing frames. */
  unsentReceiptBytes: 64 << 10,
  /** The number of bytes that the connection reads ahead while it is not processing frames. */
  readAheadBytes: 64 << 10,
} as const;
