import type { ExecutionContext } from 'ava';
import type { OptionalAddresses } from '../../../../src/net/optional-ports.ts';

/** The limit of every wait. It is shorter than the 60 s after which leases and locks expire without the broker's intervention. */
export const waitMs = 45_000;

export interface Login {
  readonly address: string;
  /** If it is `$token`, `secretKey` is a token. If it is '', the client sends no credentials. */
  readonly accessKey: string;
  readonly secretKey: string;
  readonly clientId: string;
  /** The only topic that the client uses. */
  readonly topic: string;
}

export interface Listener {
  /** `isRedelivery` is false if the protocol does not count attempts. */
  message(body: Buffer, isRedelivery: boolean): void;
  /** The broker has closed the connection or, with gRPC, has ended the call that receives messages. */
  ended(): void;
}

/** `shared` subscribers compete for a topic's messages, and a `private` subscriber receives all of them. */
export type Sharing = 'shared' | 'private';

/** A client that never reconnects and never acknowledges, so it keeps every message that it receives. */
export interface Client {
  /** Rejects unless the broker confirms the message. */
  send(body: Buffer): Promise<void>;
  /** Resolves when the subscription covers all later messages. */
  subscribe(sharing: Sharing): Promise<void>;
  /** Shuts down as the protocol's client libraries do. */
  leave(): Promise<void>;
}

/** One row of the table. */
export interface Driver {
  readonly address: 'clientAddress' | keyof OptionalAddresses;
  /** Whether the client sends its credentials once or with every request. */
  readonly authenticates: 'connection' | 'request';
  /** Whether the broker refuses a client id that another user is using. @default false */
  readonly hasGlobalClientIds?: boolean;
  /** The subprotocol, if the front also serves WebSocket. */
  readonly webSocket?: string;
  connect(t: ExecutionContext, login: Login, listener: Listener): Client | Promise<Client>;
}

export function groupOf({ topic, clientId }: Login, sharing: Sharing): string {
  return sharing === 'shared' ? topic : clientId;
}

export function destinationOf({ topic }: Login, sharing: Sharing): string {
  // A bare address is a queue that also receives the messages of the JMS topic with its name (S66).
  return sharing === 'shared' ? topic : `/topic/${topic}`;
}
