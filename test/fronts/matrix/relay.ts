import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { Transform, type Duplex } from 'node:stream';
import { connect as connectTls, type ConnectionOptions } from 'node:tls';
import type { ExecutionContext } from 'ava';
import { createWebSocketStream, WebSocket } from 'ws';
import { splitAddress } from '../../../src/net/address.ts';

/** Carries one TCP connection to the broker, optionally inside a WebSocket or TLS, and can stop reading as a slow client does. */
export class Relay {
  /** The client's address as the broker sees it. */
  sourceAddress = '';
  #allowedBytes = Infinity;
  #continue: (() => void) | undefined;

  get isPaused(): boolean {
    return this.#continue !== undefined;
  }

  /** Returns the address to which the client connects. */
  async listen(
    t: ExecutionContext,
    target: string,
    webSocket: string | undefined,
    tls?: ConnectionOptions,
  ): Promise<string> {
    const address = await acceptOne(t, (client) => {
      const options = { noDelay: true, ...splitAddress(target) };
      const broker =
        tls === undefined
          ? connect(options)
          : connectTls({ ...options, ...tls, ALPNProtocols: ['h2', 'http/1.1'] });
      broker.on('connect', () => (this.sourceAddress = `127.0.0.1:${broker.localPort}`));
      client.pipe(broker).pipe(this.#valve()).pipe(client);
      return broker;
    });
    if (webSocket === undefined) return address;
    // `ws` buffers whole messages, so it must be on the client's side of the valve.
    return acceptOne(t, (client) => {
      const stream = createWebSocketStream(new WebSocket(`ws://${address}`, webSocket));
      client.pipe(stream).pipe(client);
      return stream;
    });
  }

  /** Stops reading from the broker after this many more bytes. */
  pauseAfter(bytes: number): void {
    this.#allowedBytes = bytes;
  }

  resume(): void {
    this.#allowedBytes = Infinity;
    this.#continue?.();
    this.#continue = undefined;
  }

  #valve(): Transform {
    return new Transform({
      transform: (chunk: Buffer, _encoding, done) => {
        this.#allowedBytes -= chunk.length;
        if (this.#allowedBytes >= 0) done(null, chunk);
        else this.#continue = () => done(null, chunk);
      },
    });
  }
}

/** Listens for a single connection, because gRPC would otherwise reconnect. `forward` returns the outgoing stream. */
async function acceptOne(t: ExecutionContext, forward: (client: Socket) => Duplex): Promise<string> {
  const streams: Duplex[] = [];
  const destroy = (): void => {
    for (const stream of streams.splice(0)) stream.destroy();
  };
  const server = createServer({ noDelay: true }).once('connection', (client: Socket) => {
    server.on('connection', (later) => later.destroy());
    streams.push(client.on('error', destroy), forward(client).on('error', destroy));
  });
  t.teardown(() => {
    server.close();
    destroy();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const bound = server.address();
  if (bound === null || typeof bound === 'string') throw new Error('the relay has no port');
  return `127.0.0.1:${bound.port}`;
}
