import type { Http2Session, IncomingHttpHeaders } from 'node:http2';
import type { Socket } from 'node:net';
import { timeoutMsOf } from '../../net/direct-server.ts';
import { restartReading, stopReading } from '../../net/memory/socket-reads.ts';
import type { SendBackpressure, SendConnection } from './send-backpressure.ts';

export const staleCause =
  'the server has too little CPU for the gRPC sends of this connection, which waited too long to be read; send batches, or give the server more CPU';

/** Applies the backpressure to the calls of an HTTP/2 connection that have this path. */
export function watchSends(
  { session, socket }: { readonly session: Http2Session; readonly socket: Socket },
  { path, backpressure }: { readonly path: string; readonly backpressure: SendBackpressure },
  onClosed: () => void,
): void {
  const connection: SendConnection = {
    pause: () => void stopReading(socket),
    resume: () => restartReading(socket, 'http2'),
    ping: (onAcknowledged) => void (session.destroyed || session.ping(onAcknowledged)),
    close() {
      if (socket.destroyed) return;
      onClosed();
      session.destroy();
      socket.destroy();
    },
  };
  session.on('stream', (_stream: unknown, headers: IncomingHttpHeaders) => {
    if (headers[':path'] === path) backpressure.onSend(connection, timeoutMsOf(headers['grpc-timeout']));
  });
}
