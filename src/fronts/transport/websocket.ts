import { isUtf8 } from 'node:buffer';
import { createServer } from 'node:http';
import { Duplex } from 'node:stream';
import { WebSocketServer, type WebSocket } from 'ws';
import { sizeOf } from '../../bytes/shared-bytes.ts';
import type { BufferedInput, Carrier } from './channel.ts';

export interface WebSocketOptions {
  /** The subprotocols to accept, in order of preference. */
  readonly subprotocols: readonly string[];
  /** The size of the largest WebSocket message that a client may send. */
  readonly messageBytes: number;
  /** `ws` buffers whole messages, so the socket is not read beyond this size until the client has authenticated. */
  readonly unauthenticatedBytes: number;
  /**
   * `stream` refuses text messages, and sends a batch of chunks as one binary message. `messages` accepts both types, and sends
   * the messages that the wire announces, as text if they are valid UTF-8. Each chunk is a fragment of its message.
   */
  readonly framing: 'stream' | 'messages';
}

/**
 * Returns a function that serves the WebSocket handshake, at any path, on a socket that is paused and unread.
 * @param onCarrier receives the socket and the protocol's bytes that it carries
 */
export function webSocketUpgrader(
  protocolName: string,
  options: WebSocketOptions,
  onCarrier: (socket: Duplex, carrier: Carrier) => void,
): (socket: Duplex) => void {
  const webSockets = new WebSocketServer({
    noServer: true,
    clientTracking: false,
    autoPong: false,
    maxPayload: options.messageBytes,
    handleProtocols: (offered) => options.subprotocols.find((name) => offered.has(name)) ?? false,
  });
  const http = createServer((_request, response) => {
    response.writeHead(426, { connection: 'close', upgrade: 'websocket', 'content-type': 'text/plain' });
    response.end(
      `This port serves ${protocolName}. Connect with a client for ${protocolName}, over TCP or WebSocket.\n`,
    );
  });
  http.on('upgrade', (request, socket, head) => {
    webSockets.handleUpgrade(request, socket, head, (webSocket) =>
      onCarrier(socket, openCarrier(webSocket, socket, options)),
    );
  });
  return (socket) => {
    http.emit('connection', socket);
    socket.resume();
  };
}

/** The size of the header and mask of a client's ping or pong. */
const controlHeaderBytes = 6;

/** Estimates how much of an unfinished message `ws` has buffered. The estimate is too low by at most one chunk. */
function watchInput(
  webSocket: WebSocket,
  socket: Duplex,
  stream: Duplex,
  expectedBytes: number,
): BufferedInput {
  const input = { bufferedBytes: 0, expectedBytes };
  const skip = ({ length }: Buffer): void => {
    input.bufferedBytes = Math.max(0, input.bufferedBytes - controlHeaderBytes - length);
  };
  socket.prependListener('data', ({ length }: Buffer) => (input.bufferedBytes += length));
  webSocket
    .prependListener('message', () => (input.bufferedBytes = 0))
    .on('ping', skip)
    .on('pong', skip);
  socket.on('data', ({ length }: Buffer) => stream.emit('input', length));
  return input;
}

function openCarrier(webSocket: WebSocket, socket: Duplex, options: WebSocketOptions): Carrier {
  const keepsBoundaries = options.framing === 'messages';
  let allowedBytes = options.unauthenticatedBytes;
  /** The announced messages, and how many of their bytes are unsent. */
  const messages: { readonly isText: boolean; bytes: number }[] = [];
  const announce = (parts: readonly Buffer[]): void =>
    void messages.push({ isText: parts.every((part) => isUtf8(part)), bytes: sizeOf(parts) });
  // A failed send means that the WebSocket is closing. The stream then ends, after the bytes that were received.
  const send = (chunk: Buffer, done?: () => void): void => {
    const [message] = messages;
    const fin = message === undefined || (message.bytes -= chunk.length) === 0;
    if (fin) messages.shift();
    webSocket.send(chunk, { binary: message?.isText !== true, fin }, done && (() => done()));
  };
  const count = (chunk: Buffer): void => {
    allowedBytes -= chunk.length;
    if (allowedBytes <= 0) webSocket.pause();
  };
  const read = (): void => {
    if (allowedBytes > 0 && !stream.isPaused()) webSocket.resume();
  };
  socket.on('data', count);
  const stream: Duplex = new Duplex({
    allowHalfOpen: false,
    read,
    writev(chunks: { chunk: Buffer }[], done) {
      if (!keepsBoundaries) return send(Buffer.concat(chunks.map(({ chunk }) => chunk)), done);
      socket.cork();
      for (const [index, { chunk }] of chunks.entries())
        send(chunk, index === chunks.length - 1 ? done : undefined);
      socket.uncork();
    },
    write: (chunk: Buffer, _encoding, done) => send(chunk, done),
    final(done) {
      webSocket.close(1000);
      done();
    },
    destroy(error, done) {
      webSocket.terminate();
      done(error);
    },
  });
  stream.on('pause', () => webSocket.pause()).on('resume', read);
  webSocket.on('message', (data, isBinary) => {
    if (stream.destroyed) return;
    if (!(isBinary || keepsBoundaries) || !Buffer.isBuffer(data)) stream.destroy();
    else if (!stream.push(data)) webSocket.pause();
  });
  // Pongs must not pile up for a client that does not read.
  webSocket.on('ping', (data) => webSocket.bufferedAmount === 0 && webSocket.pong(data));
  webSocket.on('error', (error) => stream.destroy(error));
  webSocket.on('close', () => stream.push(null));
  return {
    stream,
    announce: keepsBoundaries ? announce : undefined,
    input: watchInput(webSocket, socket, stream, options.messageBytes),
    onAccept() {
      socket.off('data', count);
      allowedBytes = Infinity;
      read();
    },
  };
}
