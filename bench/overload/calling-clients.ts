// The producers whose sends have a timeout and are retried.
import { randomBytes } from 'node:crypto';
import { connect as connectHttp2, constants, type ClientHttp2Session } from 'node:http2';
import { MessageStamp } from '../../chaos/client/messages.ts';
import { decodeStatusOnly, okCode } from '../../chaos/client/responses.ts';
import { connect, FlotillaError, type ConnectOptions } from '../../src/client/index.ts';
import { messagePrefixBytes } from '../support/http2-frames.ts';
import { MessageIds } from '../support/ids.ts';
import { done, sendTimeoutMs, timedOut, withRetries } from './client.ts';
import type { Client, Outcome, Producer } from './client.ts';

const ids = new MessageIds();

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

/** Like RocketMQ's gRPC clients, it states its deadline, cancels a call that has expired, and replaces a closed connection. */
export function grpcProducer({ broker, topic, body, attempts }: Producer): Client {
  const stamp = new MessageStamp(topic, body.length);
  const clientId = randomBytes(8).toString('hex');
  let disconnects = 0;
  let isDisposed = false;
  const open = (): ClientHttp2Session =>
    connectHttp2(`http://${broker.clientAddress}`, { maxSessionMemory: 1024 }).on('error', () => undefined);
  let session = open();
  return {
    request() {
      const request = stamp.request([ids.next()]);
      const message = Buffer.concat([Buffer.alloc(messagePrefixBytes), request]);
      message.writeUInt32BE(request.length, 1);
      return withRetries(attempts, () => {
        if (isDisposed) return Promise.resolve('closed');
        if (session.closed || session.destroyed) [session, disconnects] = [open(), disconnects + 1];
        return callSend(session, clientId, message);
      });
    },
    get disconnects() {
      return disconnects;
    },
    [Symbol.asyncDispose]() {
      isDisposed = true;
      return Promise.resolve(session.destroy());
    },
  };
}

function callSend(session: ClientHttp2Session, clientId: string, message: Buffer): Promise<Outcome> {
  const stream = session.request({
    ':method': 'POST',
    ':path': '/apache.rocketmq.v2.MessagingService/SendMessage',
    'content-type': 'application/grpc',
    te: 'trailers',
    'grpc-timeout': `${sendTimeoutMs}m`,
    'x-mq-client-id': clientId,
    'x-mq-language': 'JAVA',
  });
  return new Promise((resolve) => {
    const chunks: Buffer[] = [];
    const timer = setTimeout(() => {
      resolve(timedOut);
      stream.off('close', finish).close(constants.NGHTTP2_CANCEL);
    }, sendTimeoutMs);
    const finish = (): void => {
      clearTimeout(timer);
      const response = Buffer.concat(chunks).subarray(messagePrefixBytes);
      if (response.length === 0 || stream.rstCode !== constants.NGHTTP2_NO_ERROR)
        return resolve('no response');
      const { code } = decodeStatusOnly(response);
      resolve(code === okCode ? done : `status ${code}`);
    };
    stream.on('data', (chunk: Buffer) => chunks.push(chunk));
    stream.on('error', () => undefined).once('close', finish);
    stream.end(message);
  });
}
