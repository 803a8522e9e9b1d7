import { type Client, Metadata, status } from '@grpc/grpc-js';
import type { ChannelCredentials, ClientDuplexStream, ServerDuplexStream, ServiceError } from '@grpc/grpc-js';

import { toError } from '../../errors/flotilla-error.ts';
import type { ConnectionObserver } from '../../net/connection-log.ts';
import { failureCause, openClient } from '../../net/channel.ts';
import type { Dialer } from '../../net/dialer.ts';
import { writeParts } from '../../net/message-parts.ts';
import { advertiseFormats, advertisedFormats } from '../../proto/format-headers.ts';
import { rawMethod } from '../../proto/frame.ts';
import { offerPieces, PieceJoiner, piecesOf, takesPieces } from '../../proto/pieces.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { RouterPlatform } from './service-deps.ts';
import type { AcceptedStream, Channel, OpenedEvents, OpenedStream, StreamEvents } from './streams.ts';

export const forwardMethod = rawMethod('/flotilla.v1.Forward/Stream', {
  requestStream: true,
  responseStream: true,
});

/**
 * An empty gRPC message that signals progress. While a large frame arrives in pieces, the leader sends this message after each
 * piece except the last, so that the gateway does not time out.
 */
const moved = Buffer.alloc(0);
/** The number of buffered gRPC messages at which a stream is full. */
const unwrittenMax = 16;

const linkOptions = {
  // A transparent retry would replace the HTTP/2 stream to which `writeParts` writes.
  'grpc.enable_retries': 0,
  'grpc.initial_reconnect_backoff_ms': 50,
  'grpc.min_reconnect_backoff_ms': 50,
  'grpc.max_reconnect_backoff_ms': 500,
  // Keepalive pings detect a peer that vanished while the stream was idle. The timeout is long, because on a slow link the ping
  // response queues behind large frames.
  'grpc.keepalive_time_ms': 5000,
  'grpc.keepalive_timeout_ms': 20_000,
} as const;

type PeerDialer = Pick<Dialer, 'credentials' | 'connections'>;

/** Opens gRPC streams to one broker's peer port, the port on which brokers serve other servers of the cluster. */
class GrpcChannel implements Channel {
  readonly #address: string;
  readonly #dialer: PeerDialer;
  #client: Client | undefined;

  constructor(address: string, dialer: PeerDialer) {
    this.#address = address;
    this.#dialer = dialer;
  }

  /** Opens the stream on a new connection, because the previous connection may be open but stalled. */
  open(events: OpenedEvents): OpenedStream {
    this.#client?.close();
    const { credentials, connections } = this.#dialer;
    const client = openClient(this.#address, credentials, linkOptions);
    this.#client = client;
    const { path, requestSerialize, responseDeserialize } = forwardMethod;
    const headers = joiningHeaders();
    const call = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, headers);
    const connection = { kind: 'forwarding', address: this.#address } as const;
    call.on('metadata', () => connections?.cleared(connection));
    call.on('error', ({ code, details }: ServiceError) => {
      if (code !== status.CANCELLED) connections?.failed(connection, failureCause(client, details));
    });
    return new GrpcOpened(call, events);
  }

  close(): void {
    this.#client?.close();
  }
}

class GrpcOpened implements OpenedStream {
  readonly #call: ClientDuplexStream<Buffer, Buffer>;
  readonly #events: OpenedEvents;
  readonly #pieces = new PieceJoiner();
  #write: Write;
  #ended = false;

  constructor(call: ClientDuplexStream<Buffer, Buffer>, events: OpenedEvents) {
    this.#call = call;
    this.#events = events;
    const onDrain = (): void => {
      if (!this.#ended) events.drained();
    };
    this.#write = writerOf(call, new Metadata(), onDrain);
    call.on('metadata', (responseHeaders: Metadata) => {
      this.#write = writerOf(call, responseHeaders, onDrain);
      if (!this.#ended) events.opened(advertisedFormats(responseHeaders).known);
    });
    call.on('data', (message: Buffer) => {
      if (!this.#ended) this.#receive(message);
    });
    call.on('error', (error: Error) => this.#end(error.message));
    call.on('end', () => this.#end('the leader ended the stream'));
  }

  write(frame: Buffer): boolean {
    return this.#write(frame);
  }

  cancel(): void {
    this.#ended = true;
    this.#call.cancel();
  }

  #receive(message: Buffer): void {
    let frame: Buffer | undefined;
    try {
      frame = this.#pieces.join(message);
    } catch (error) {
      this.#call.cancel();
      this.#end(reasonOf(error));
      return;
    }
    if (frame === undefined || frame.length === 0) this.#events.moved();
    else this.#events.frame(frame);
  }

  #end(reason: string): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#events.ended(reason);
  }
}

/** Writes a frame to a stream. Returns false if the stream's buffer is full. */
type Write = (frame: Buffer) => boolean;

/**
 * Returns a function that writes frames to the gRPC call. The function splits large frames into pieces if the other end can
 * reassemble them.
 * @param headers the headers received from the other end, which say whether it can reassemble pieces
 */
function writerOf(call: Parameters<typeof writeParts>[0], headers: Metadata, onDrain: () => void): Write {
  const splits = takesPieces(headers);
  let unwritten = 0;
  let isFull = false;
  const onWritten = (): void => {
    unwritten -= 1;
    if (unwritten > 0 || !isFull) return;
    isFull = false;
    onDrain();
  };
  return (frame) => {
    for (const message of splits ? piecesOf(frame) : [frame]) {
      unwritten += 1;
      // grpc-js would write only one piece per turn of the event loop, which is too slow on a busy server.
      writeParts(call, [message], onWritten);
    }
    isFull ||= unwritten >= unwrittenMax;
    return !isFull;
  };
}

function joiningHeaders(): Metadata {
  const headers = new Metadata();
  offerPieces(headers);
  advertiseFormats(headers);
  return headers;
}

function reasonOf(error: unknown): string {
  return toError(error).message;
}

/**
 * Serves an incoming `Forward/Stream` gRPC call from a gateway. Passes the stream to `accept`, and delivers the stream's events
 * to the handler that `accept` returns.
 */
export function acceptGrpc(
  call: ServerDuplexStream<Buffer, Buffer>,
  accept: (stream: AcceptedStream) => StreamEvents,
): void {
  let ended = false;
  const refuse = (details: string): void => {
    ended = true;
    call.emit('error', { code: status.INVALID_ARGUMENT, details });
  };
  const write = writerOf(call, call.metadata, (): void => {
    if (!ended) events.drained();
  });
  const events = accept({
    format: advertisedFormats(call.metadata).known,
    write,
    pause: () => void call.pause(),
    resume: () => void call.resume(),
    refuse,
  });
  const pieces = new PieceJoiner();
  const receive = (message: Buffer): void => {
    let frame: Buffer | undefined;
    try {
      frame = pieces.join(message);
    } catch (error) {
      end('malformed');
      refuse(reasonOf(error));
      return;
    }
    if (frame === undefined) write(moved);
    else events.frame(frame);
  };
  const end = (reason: string): void => {
    if (ended) return;
    ended = true;
    events.ended(reason);
  };
  call.on('data', (message: Buffer) => {
    if (!ended) receive(message);
  });
  call.on('end', () => {
    end('the gateway ended the stream');
    call.end();
  });
  for (const event of ['cancelled', 'error', 'close']) call.on(event, () => end(`the stream is ${event}`));
  // Send the response headers now, because the gateway waits for them before it sends any request.
  call.sendMetadata(joiningHeaders());
}

/**
 * Returns a router platform with the real network, as opposed to a simulated one. The router uses `credentials` for every
 * connection to another broker.
 */
export function systemPlatform(
  clock: Clock,
  credentials: ChannelCredentials,
  connections?: ConnectionObserver,
): RouterPlatform {
  return {
    clock,
    dial: (address) => new GrpcChannel(address, { credentials, connections }),
  };
}
