import type { Client } from '../../destinations/contracts.ts';
import type { Decoder } from '../codec/decoder.ts';
import { descriptors } from '../codec/descriptors.ts';
import { framingError } from '../codec/frame-reader.ts';
import { mandatory, type Described } from '../codec/values.ts';
import { AmqpError, errorOf } from '../errors.ts';
import { limits } from '../limits.ts';
import { Channel } from '../links/channel.ts';
import { ConnectionState, type ConnectionServices } from '../links/connection-state.ts';
import { leftoversOf, type Leftovers } from '../links/link.ts';
import { Session } from './session.ts';

/** The sessions of an open connection. The broker uses the client's channel numbers and link handles for its own frames too. */
export class Sessions {
  readonly client: Client;
  readonly #state: ConnectionState;
  readonly #sessions = new Map<number, Session>();

  constructor(services: ConnectionServices) {
    this.client = services.client;
    this.#state = new ConnectionState(services);
  }

  get partialBytes(): number {
    return this.#state.partialBytes;
  }

  /** Returns a promise if later frames must wait for this one. */
  receive(channel: number, fields: Described, body: Decoder): Promise<void> | undefined {
    if (fields.code === descriptors.begin) {
      this.#begin(channel, fields);
      return undefined;
    }
    const session = this.#sessions.get(channel);
    if (session === undefined) throw new AmqpError('amqp:illegal-state', `channel ${channel} has no session`);
    if (fields.code === descriptors.end) return this.#end(session, leftoversOf(fields.described(0)));
    return session.receive(fields, body);
  }

  /** Continues the deliveries that were waiting for the client to read. */
  resume(): void {
    this.#state.resumeSenders();
  }

  /** Resolves once everything that the client sent is stored, with an error that it has not received yet. */
  async close(leftovers: Leftovers): Promise<AmqpError | undefined> {
    this.#state.isClosing = true;
    const errors = await Promise.all([...this.#sessions.values()].map((session) => session.stop()));
    const closed = await this.client.close(leftovers);
    return closed.kind === 'done' ? errors.find((error) => error !== undefined) : errorOf(closed);
  }

  #begin(number: number, fields: Described): void {
    if (number >= limits.sessions)
      throw framingError(
        `a connection may have at most ${limits.sessions} sessions; open another connection`,
      );
    if (this.#sessions.has(number) || fields.uint(0) !== undefined)
      throw new AmqpError('amqp:illegal-state', `unexpected begin on channel ${number}`);
    const channel = new Channel(this.#state, number);
    channel.begin(
      mandatory(fields.uint(1), 'next-outgoing-id'),
      mandatory(fields.uint(2), 'incoming-window'),
    );
    this.#sessions.set(number, new Session(channel));
  }

  async #end(session: Session, leftovers: Leftovers): Promise<void> {
    await session.end(leftovers);
    this.#sessions.delete(session.channel.number);
  }
}
