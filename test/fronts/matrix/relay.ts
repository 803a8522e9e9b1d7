import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { Transform } from 'node:stream';
import type { ExecutionContext } from 'ava';
import { createWebSocketStream, WebSocket } from 'ws';
import { splitAddress } from '../../../src/net/address.ts';

/** Carries one TCP connection to the broker, optionally inside a WebSocket, and can stop reading as a slow client does. */
export class Relay {
  /** The client's address as the broker sees it. */
  sourceAddress = '';
  #allowedBytes = Infinity;
  #continue: (() => void) | undefined;

  get isPaused(): boolean {
    return this.#continue !== undefined;
  }

  /** Returns the address to which the client connects. */
  async listen(t: ExecutionContext, target: string, webSocket: string | undefined): Promise<string> {
    const sockets: Socket[] = [];
    const server = createServer({ noDelay: true }, (client) => {
      if (sockets.length > 0) {
        client.destroy();
        return;
      }
      const socket = connect(
        { noDelay: true, ...splitAddress(target) },
        () => (this.sourceAddress = `127.0.0.1:${socket.localPort}`),
      );
      const broker =
        webSocket === undefined
          ? socket
          : createWebSocketStream(
              new WebSocket(`ws://${target}`, webSocket, { createConnection: () => socket }),
            );
      client.on('error', () => socket.destroy()).pipe(broker);
      broker
        .on('error', () => client.destroy())
        .pipe(this.#valve())
        .pipe(client);
      sockets.push(client, socket);
    });
    t.teardown(() => {
      server.close();
      for (const socket of sockets) socket.destroy();
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const bound = server.address();
    if (bound === null || typeof bound === 'string') throw new Error('the relay has no port');
    return `127.0.0.1:${bound.port}`;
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
