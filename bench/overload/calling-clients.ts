// The producers whose sends have a timeout and are retried.
import { randomBytes } from 'node:crypto';
import { MessageStamp } from '../../chaos/client/messages.ts';
import { decodeStatusOnly, okCode } from '../../chaos/client/responses.ts';
import { connect, FlotillaError, type ConnectOptions } from '../../src/client/index.ts';
import { Http2Sender } from '../support/http2-unary.ts';
import { MessageIds } from '../support/ids.ts';
import { done, sendTimeoutMs, timedOut, withRetries } from './client.ts';
import type { Client, Outcome, Producer } from './client.ts';

const ids = new MessageIds();
const sweepMs = 20;

/** The SDK retries within the timeout of a call. */
export async function sdkProducer(
  { broker, topic, body }: Producer,
  access: Pick<ConnectOptions, 'tls' | 'credentials'> = {},
): Promise<Client> {
  const flotilla = await connect({ addresses: [broker.clientAddress], ...access });
  return {
    request: () =>
      flotilla.send(topic, body, { timeoutMs: sendTimeoutMs }).then(
        () => done,
        (error: unknown) => (error instanceof FlotillaError ? error.code : String(error)),
      ),
    [Symbol.asyncDispose]: async () => flotilla[Symbol.asyncDispose](),
  };
}

/** Like RocketMQ's gRPC clients, it states its deadline, obeys the stream limit, cancels a call that has expired, and replaces a closed connection. */
export function grpcProducer({ broker, topic, body, attempts }: Producer): Client {
  const stamp = new MessageStamp(topic, body.length);
  const clientId = randomBytes(8).toString('hex');
  const open = (): Http2Sender =>
    new Http2Sender(broker.clientAddress, clientId, { 'grpc-timeout': `${sendTimeoutMs}m` });
  let [sender, disconnects, isDisposed] = [open(), 0, false];
  const timer = setInterval(() => sender.cancelOlder(sendTimeoutMs), sweepMs);
  async function attempt(request: Buffer): Promise<Outcome> {
    if (isDisposed) return 'closed';
    if (sender.isClosed) [sender, disconnects] = [open(), disconnects + 1];
    const [used, startMs] = [sender, performance.now()];
    const response = await used.call('SendMessage', request);
    if (used.isClosed) return 'disconnected';
    if (response === undefined) return performance.now() - startMs < sendTimeoutMs ? 'refused' : timedOut;
    const { code } = decodeStatusOnly(response);
    return code === okCode ? done : `status ${code}`;
  }
  return {
    request() {
      const request = stamp.request([ids.next()]);
      return withRetries(attempts, () => attempt(request));
    },
    get disconnects() {
      return disconnects;
    },
    [Symbol.asyncDispose]() {
      isDisposed = true;
      clearInterval(timer);
      return Promise.resolve(sender[Symbol.dispose]());
    },
  };
}
