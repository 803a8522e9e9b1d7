import type { Socket } from 'node:net';
import type { OptionalAddresses } from '../../../src/net/optional-ports.ts';
import type { Pace } from '../slow-link.ts';

/** One connection of a client. */
export interface Client {
  /** The client id, which is also the name of the client's consumer group. */
  readonly id: string;
  readonly socket: Socket;
  readonly topic: string;
  /** The body of every message. All clients share this buffer. */
  readonly body: Buffer;
  readonly pace: Pace;
}

/** Yields after each message that the broker has confirmed or delivered completely. Throws on a refusal or a disconnect. */
type Transfers = AsyncGenerator<void, void>;

/** A minimal client, because thousands of library clients would need more memory and CPU than the brokers. */
export interface Protocol {
  readonly address: 'clientAddress' | keyof OptionalAddresses;
  send(client: Client): Transfers;
  receive(client: Client): Transfers;
}
