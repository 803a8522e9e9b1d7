/** Messages between the harness and the process with the official client. */
import type { Resolution } from '../../../../src/store/api.ts';

/** The clients that the process starts. Calls refer to them by index. */
export interface ClientSetup {
  /** One producer is started for each endpoint. */
  readonly endpoints: readonly string[];
  /**
   * The only topic that producers start with. They discover other topics on first use. With several initial topics, the client
   * misses the settings that its startup waits for.
   */
  readonly firstTopic: string;
  readonly consumers: readonly ConsumerSetup[];
}

export interface ConsumerSetup {
  readonly kind: 'simple' | 'push';
  readonly endpoints: string;
  readonly group: string;
  readonly topic: string;
}

export interface OutgoingMessage {
  readonly topic: string;
  readonly value: string;
  readonly messageGroup?: string;
  /** Delivery time in ms since the Unix epoch. */
  readonly deliveryMs?: number;
  /** Makes this a half message, which waits for the `end` call. */
  readonly half?: true;
}

interface SentMessage {
  readonly offset: number;
  /** `host:port` of the broker that responded. */
  readonly endpoints: string;
}

/** A message as the client's consumers expose it, which is without its queue. */
export interface ClientDelivery {
  readonly value: string;
  readonly offset: number;
}

/** Arguments and result of each call. */
export interface Calls {
  /** `producer` can be any number. It selects a running producer, modulo their count. */
  send: [{ readonly producer: number; readonly message: OutgoingMessage }, SentMessage];
  /** Ends the transaction of a half message. */
  end: [{ readonly value: string; readonly resolution: Resolution }, null];
  receive: [{ readonly consumer: number; readonly invisibleMs: number }, readonly ClientDelivery[]];
  /** Acknowledges a message from the consumer's last receive. */
  ack: [{ readonly consumer: number; readonly value: string }, null];
}
export type CallName = keyof Calls;

export type ClientRequest = {
  [K in CallName]: { readonly id: number; readonly call: K; readonly args: Calls[K][0] };
}[CallName];

export type ClientReport =
  | { readonly kind: 'result'; readonly id: number; readonly value: Calls[CallName][1] }
  /** The client threw an error. `code` is the response's status code, or 0 if there was no response. */
  | { readonly kind: 'fault'; readonly id: number; readonly code: number; readonly text: string }
  /** A push consumer received a message. Its listener returns SUCCESS. */
  | { readonly kind: 'consumed'; readonly consumer: number; readonly delivery: ClientDelivery }
  /** The server checked a transaction's state. The checker always commits. */
  | { readonly kind: 'checked'; readonly value: string }
  /** The process is ready to send. */
  | { readonly kind: 'ready' };
