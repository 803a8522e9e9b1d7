import type { FilterExpression } from '../filter/message-filter.ts';

export interface ClassicSubscription {
  readonly topic: string;
  readonly filter: FilterExpression;
  /** When the client last changed the subscription, on the client's clock. */
  readonly version: number;
}

/** Where a consumer group starts on a queue for which it has no offset: at the newest message, the oldest, or a point in time. */
export const classicStarts = ['last', 'first', 'time'] as const;
export type ClassicStart = (typeof classicStarts)[number];

/** A client's membership in one consumer group. */
export interface ClassicConsumer {
  readonly group: string;
  readonly isPush: boolean;
  /** A broadcasting consumer reads every queue and stores its offsets itself. */
  readonly isBroadcasting: boolean;
  readonly start: ClassicStart;
  readonly subscriptions: readonly ClassicSubscription[];
}

/** A connected classic client, as its last heartbeat describes it. */
export interface ClassicClient {
  /** `ClassicMembers` converts between the id that fronts use and the client key that reporters and leaders use. */
  readonly clientId: string;
  /** The client's end of the connection, as host:port. */
  readonly address: string;
  readonly language: string;
  /** The version number from the client's request headers. */
  readonly version: number;
  readonly producerGroups: readonly string[];
  readonly consumers: readonly ClassicConsumer[];
}

const consumersByGroup = new WeakMap<ClassicClient, ReadonlyMap<string, ClassicConsumer>>();

/** Returns a client's membership in a consumer group. It keeps an index, because a heartbeat causes a lookup for each of its groups. */
export function consumerIn(client: ClassicClient, group: string): ClassicConsumer | undefined {
  const index = consumersByGroup.get(client) ?? new Map(client.consumers.map((one) => [one.group, one]));
  consumersByGroup.set(client, index);
  return index.get(group);
}

/** Selects the clients of one consumer group or producer group. The name '' selects the clients of all such groups. */
export interface ClientQuery {
  readonly role: 'consumer' | 'producer';
  readonly group: string;
}

/** A gateway's report of the clients that have connected, changed or left since its previous report. */
export interface ClientReport {
  /** Identifies one run of one gateway. */
  readonly reporter: string;
  /** Increases by 1 with each report, so that the leader detects a lost or late report. */
  readonly sequence: number;
  /** Whether the leader must first forget all clients of this reporter. */
  readonly isRestart: boolean;
  /** `client` is undefined if the connection has closed. */
  readonly changes: readonly { readonly connection: number; readonly client: ClassicClient | undefined }[];
}

/**
 * The requests that a leader sends to clients through their gateway:
 * - `rebalance`: the members of the consumer group `to` have changed.
 * - `check`: a producer of the producer group `to` must report the outcome of a transaction.
 * - `reply`: the client `to` receives the reply to one of its requests.
 * - `call`: the client `to` receives a request from an administration tool.
 */
export const noticeKinds = ['rebalance', 'check', 'reply', 'call'] as const;

export interface Notice {
  readonly kind: (typeof noticeKinds)[number];
  readonly to: string;
  /** For `check`, the message's physical offset. For `reply` and `call`, the id that the gateway's response must carry. */
  readonly id: number;
  /** For `check` and `reply`, a message record. For `call`, bytes that only the front interprets. */
  readonly payload: Buffer;
}

/** A request to one client, wherever it is connected. */
export interface ClientCall extends Pick<Notice, 'to' | 'payload'> {
  readonly kind: 'reply' | 'call';
}

/** The response to a `reply` call if the client got the reply but did not confirm it. A confirmation is an empty response. */
export const unconfirmedReply: Buffer = Buffer.from([1]);

export const clientLimits = {
  /** How long the leader keeps the clients of a gateway that has stopped polling. It exceeds the heartbeat interval of 30 s. */
  silentGatewayMs: 35_000,
  /** How long a client has to respond to a `ClientCall`. */
  callMs: 5000,
} as const;
