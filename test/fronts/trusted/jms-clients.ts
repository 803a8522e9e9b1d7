import type { ExecutionContext } from 'ava';
import type { Connection } from 'rhea';
import { closed, conditionOf, Inbox, open, send } from '../amqp/rhea-client.ts';
import type { TestBroker } from '../broker.ts';
import { StompClient, type Headers } from '../stomp/client.ts';
import { within } from '../../support/wait.ts';
import { password } from './users.ts';

/**
 * A user's requests over one protocol. Each uses a new connection, and resolves with 'accepted' or the protocol's error code. All
 * durable subscriptions have the same client id.
 */
export interface JmsClient {
  send(destination: string): Promise<unknown>;
  /** Subscribes and then leaves, which keeps a durable subscription. */
  subscribe(destination: string, durableName?: string): Promise<unknown>;
  unsubscribe(durableName: string): Promise<unknown>;
  /** Subscribes, runs `action`, and resolves with 'delivered' or an error code, whichever arrives first. */
  receiveAfter(destination: string, action: () => Promise<unknown>): Promise<unknown>;
}

export interface JmsProtocol {
  readonly name: string;
  readonly errors: Readonly<Record<'forbidden' | 'invalid' | 'notFound', string>>;
  readonly client: (t: ExecutionContext, broker: TestBroker, user: string) => JmsClient;
}

export const amqp: JmsProtocol = {
  name: 'AMQP',
  errors: {
    forbidden: 'amqp:unauthorized-access',
    invalid: 'amqp:invalid-field',
    notFound: 'amqp:not-found',
  },
  client(t, { amqpAddress }, username) {
    const connect = (): Connection => open(t, amqpAddress, { username, password, container_id: 'app' });
    async function attach(options: object, end: 'detach' | 'close'): Promise<unknown> {
      const link = connect().open_receiver({ credit_window: 0, ...options });
      return (await closed(link.on('receiver_open', () => link[end]()))) ?? 'accepted';
    }
    return {
      send: async (to) => (await send(connect(), undefined, { to, body: 'x' }))[0],
      subscribe: (address, name) =>
        attach(
          name === undefined ? { source: address } : { name, source: { address, durable: 2 } },
          'detach',
        ),
      unsubscribe: (name) => attach({ name }, 'close'),
      async receiveAfter(address, action) {
        const { link } = await Inbox.open(connect(), address);
        const events: unknown[] = [];
        link
          .on('message', () => events.push('delivered'))
          .on('receiver_close', () => events.push(conditionOf(link.error)));
        await action();
        await within(60_000, () => events.length > 0, 'a message or an error arrives');
        return events[0];
      },
    };
  },
};

export const stomp: JmsProtocol = {
  name: 'STOMP',
  errors: { forbidden: 'FORBIDDEN', invalid: 'INVALID_ARGUMENT', notFound: 'TOPIC_NOT_FOUND' },
  client(t, { stompAddress }, login) {
    const connect = (headers?: Headers): Promise<StompClient> =>
      StompClient.connect(t, stompAddress, { login, passcode: password, ...headers });
    async function request(command: string, headers: Headers): Promise<unknown> {
      const client = await connect({ 'client-id': 'app' });
      client.send(command, headers).send('DISCONNECT', { receipt: 'r' });
      await within(60_000, () => client.stream.destroyed, 'the connection closes');
      const last = client.frames.at(-1);
      return last?.command === 'RECEIPT' ? 'accepted' : last?.['error-code'];
    }
    return {
      send: (destination) => request('SEND', { destination }),
      subscribe: (destination, name) =>
        request('SUBSCRIBE', { destination, id: 1, 'durable-subscription-name': name }),
      unsubscribe: (name) => request('UNSUBSCRIBE', { id: 1, 'durable-subscription-name': name }),
      async receiveAfter(destination, action) {
        const client = await connect();
        await client.request('SUBSCRIBE', { destination, id: 1 });
        await action();
        await within(60_000, () => client.frames.length > 0, 'a message or an error arrives');
        return client.frames[0]?.['error-code'] ?? 'delivered';
      },
    };
  },
};
