/** The requests and responses between a test and the process that runs the official client. Values are sent as structured clones. */

/** Options that all clients share. */
interface Connection {
  readonly endpoints: string;
}

export interface OfficialMessage {
  readonly topic: string;
  readonly body: Buffer;
  readonly tag?: string;
  readonly keys?: string[];
  readonly properties?: Map<string, string>;
  readonly messageGroup?: string;
  readonly deliveryTimestamp?: Date;
}

export interface SendReceipt {
  readonly messageId: string;
  readonly offset: number;
  readonly recallHandle: string;
}

/** A message as the client presents it to the application. */
export interface Seen {
  /** Identifies the message in `ack` and `change`. */
  readonly token: number;
  readonly messageId: string;
  readonly topic: string;
  readonly body: Buffer;
  readonly tag: string | undefined;
  readonly keys: readonly string[];
  readonly properties: Map<string, string>;
  readonly messageGroup: string | undefined;
  readonly attempt: number | undefined;
  /** The scheduled delivery time, in milliseconds since the epoch. */
  readonly dueMs: number | undefined;
  /** Either true or undefined. */
  readonly corrupted: boolean | undefined;
  /** The time at which the client received the message, in milliseconds since the epoch. */
  readonly atMs: number;
}

export interface OfficialSubscription {
  readonly topic: string;
  /** @default '*' */
  readonly expression?: string;
  /** @default 'tag' */
  readonly kind?: 'tag' | 'sql';
}

/** The arguments and result of each call. Clients are identified by number. */
export interface OfficialCalls {
  producer: [Connection & { readonly topics: string[]; readonly maxAttempts?: number }, number];
  send: [{ readonly client: number; readonly message: OfficialMessage }, SendReceipt];
  /** Returns the message id. */
  recall: [{ readonly client: number; readonly topic: string; readonly recallHandle: string }, string];
  simple: [
    Connection & {
      readonly group: string;
      readonly subscriptions: readonly OfficialSubscription[];
      readonly awaitMs: number;
    },
    number,
  ];
  receive: [{ readonly client: number; readonly max: number; readonly invisibleMs: number }, Seen[]];
  ack: [{ readonly client: number; readonly token: number }, undefined];
  change: [{ readonly client: number; readonly token: number; readonly invisibleMs: number }, undefined];
  push: [
    Connection & {
      readonly group: string;
      readonly subscriptions: readonly OfficialSubscription[];
      /** If true, the listener returns FAILURE instead of SUCCESS. */
      readonly fails?: boolean;
    },
    number,
  ];
  /** Shuts down a client as an application would. */
  shutdown: [{ readonly client: number }, undefined];
}
export type OfficialCall = keyof OfficialCalls;

export type OfficialRequest = {
  [K in OfficialCall]: { readonly id: number; readonly call: K; readonly args: OfficialCalls[K][0] };
}[OfficialCall];

/** The outcome of a call. `fault` contains the names and messages of the client's exception and all of its causes. */
export type OfficialResponse<K extends OfficialCall> =
  | { readonly kind: 'result'; readonly id: number; readonly value: OfficialCalls[K][1] }
  | { readonly kind: 'fault'; readonly id: number; readonly fault: string };

/** Reports that a push consumer received a message. */
export interface Consumed {
  readonly kind: 'consumed';
  readonly client: number;
  readonly seen: Seen;
}

export type OfficialReport = OfficialResponse<OfficialCall> | Consumed;
