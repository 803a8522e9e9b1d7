import type { ChannelCredentials, ChannelOptions, Client, Metadata, ServiceError } from '@grpc/grpc-js';
import { sizeOf } from '../../../bytes/shared-bytes.ts';
import type { NodeId } from '../../core/types.ts';
import type { Connection, ConnectionObserver } from '../../../net/connection-log.ts';
import { probe } from '../../../net/probe.ts';
import { failureCause, openClient } from '../../../net/channel.ts';
import { HandshakeBackoff } from '../../../net/handshake-backoff.ts';
import { heartbeatSecondsMax, timeoutMsMax } from '../../../net/lane/frames.ts';
import { openStream } from '../../../net/lane/open-stream.ts';
import { writeParts } from '../../../net/message-parts.ts';
import { LaneStream, type ClientStream } from '../../../net/streams.ts';
import { frameHeader } from '../../../proto/frame.ts';
import { splitPayload, takesPieces, wholeBytesMax as slowWholeBytesMax } from '../../../proto/pieces.ts';
import { systemClock, type Clock, type Scheduled } from '../../../runtime/clock.ts';
import { Search } from './search.ts';
import {
  type Responder,
  echo,
  linkMetadata,
  type LinkName,
  raftPath,
  readResponse,
  type TransportIdentity,
} from './link.ts';

const reopenMsMin = 50;
const reopenMsMax = 500;
/** How often a link that pauses after a failed TLS handshake checks whether it may continue. */
const pauseCheckMs = 250;
/**
 * If a connection has not opened after this many liveness checks, the link tries the peer's other addresses, because another
 * program may be listening on the current address.
 */
const connectTurnsMax = 3;
/** Opening a lane takes a gRPC call, the lane itself, and possibly a second gRPC call as the fallback. */
const laneSteps = 3;
/**
 * After sending this many bytes, the link asks the peer for an extra echo (a liveness reply). This keeps a slow but busy
 * connection from being mistaken for a dead one.
 */
const echoEveryBytes = 256 << 10;
/**
 * Frames up to this size are sent as one gRPC message, unless the link is considered slow. Larger frames are split into pieces.
 * The limit is high enough for the appends of a busy leader.
 */
const quickWholeBytesMax = (1024 + 64) << 10;
/**
 * A link is considered slow for this many liveness checks after a check receives no reply, even if the link reconnects in the
 * meantime. A slow link sends large frames in small pieces.
 */
const carefulTurnsMax = 60;

const linkOptions: ChannelOptions = {
  'grpc.enable_retries': 0,
  // Disable the 1 MB retry buffer. Even without retries, gRPC would report a write as complete as soon as it is in that buffer.
  'grpc.per_rpc_retry_buffer_size': 0,
  'grpc.enable_channelz': 0,
};

interface LinkEvents {
  /** Called when a broker accepts the stream at this host:port. Must return false if that broker is not the intended peer. */
  opened(responder: Responder, address: string): boolean;
  broken(): void;
  /** Called when a connection is refused at the address where the peer was last reached. */
  refused(): void;
}

export interface PeerLinkOptions {
  readonly self: TransportIdentity;
  readonly peer: NodeId;
  /** Returns the peer's candidate host:port addresses, the most likely first. Called before each connection attempt. */
  readonly places: () => readonly string[];
  readonly credentials: ChannelCredentials;
  readonly connections?: ConnectionObserver | undefined;
  /** Returns the data format of the broker group. */
  readonly format: () => number;
  readonly name: LinkName;
  /** Whether the link uses a lane if the peer offers one. @default false */
  readonly wantsLane?: boolean;
  /**
   * The link drops new frames while its stream buffers more than this many bytes, because a stale control message is worse than a
   * lost one.
   */
  readonly bufferedBytesMax: number;
  /** The interval between liveness checks. In each interval, the link expects the peer to echo at least one message. */
  readonly echoEveryMs: number;
  /**
   * The link replaces its connection after this many liveness checks without a reply from the peer. A large frame is sent in
   * pieces, and each piece must arrive within that time.
   */
  readonly silentTurnsMax: number;
}

/**
 * One outgoing Raft stream to one peer, on its own connection. The link reconnects after every failure until it is closed.
 *
 * A corrupted length field can leave the receiver waiting for the rest of a message. The connection then still responds to HTTP/2
 * pings but delivers no data. To detect this, the link sends empty messages on the stream, and the peer echoes them back. The
 * link replaces a connection that delivers no echoes or does not open in time.
 *
 * Corruption can also drop or add a single echo without breaking the stream. Echoes are not numbered, so the echo count would
 * stay wrong and mislead `checkArrival`. The link replaces the connection in that case too. See `#checkLiveness` and `#onEcho`.
 */
export class PeerLink {
  readonly #options: PeerLinkOptions;
  readonly #events: LinkEvents;
  readonly #clock: Clock;
  readonly #search: Search;
  readonly #handshakes: HandshakeBackoff;
  /** The host:port at which the peer was last reached. */
  #foundAt: string | undefined;
  #client: Client | undefined;
  /** Aborted when the current connection is given up. Undefined while the link waits to reconnect. */
  #attempt: AbortController | undefined;
  /** Undefined until the peer has accepted the stream. */
  #stream: ClientStream | undefined;
  #open = false;
  #takesPieces = false;
  #closed = false;
  #reopenMs = reopenMsMin;
  #timer: Scheduled | undefined;
  /**
   * The number of liveness checks since the peer last replied. The link counts checks instead of time, so that a suspension of
   * this process does not look like a silent peer.
   */
  #silentTurns = 0;
  /**
   * The number of liveness checks for which the link is still considered slow. A slow link sends large frames in small pieces.
   * Each check that receives a timely reply decrements the count.
   */
  #carefulTurns = 0;
  #bytesSinceEcho = 0;
  /** How many echoes (empty replies that confirm delivery) this connection has requested from the peer, and how many have arrived. */
  #echoesRequested = 0;
  #echoesReceived = 0;
  /**
   * A large frame is sent in pieces, which the peer confirms with echoes. This is the value that `#echoesReceived` will reach
   * when the peer has confirmed all pieces sent so far.
   */
  #lastPieceEcho = 0;
  #deliveredPieces = 0;
  /** The number of bytes in the stream's write buffer. The link counts them itself, because the gRPC stream counts only messages. */
  #bufferedBytes = 0;

  constructor(options: PeerLinkOptions, events: LinkEvents, clock: Clock = systemClock) {
    this.#options = options;
    this.#events = events;
    this.#clock = clock;
    this.#search = new Search(options.places);
    this.#handshakes = new HandshakeBackoff(options.credentials);
    this.#dial(this.#search.next());
  }

  /** The host:port that the link is connected to or is trying. */
  get address(): string {
    return this.#search.place;
  }

  get open(): boolean {
    return this.#open;
  }

  get isLane(): boolean {
    return this.#stream instanceof LaneStream;
  }

  /**
   * A progress counter for large frames, which are sent in pieces. It increases each time the peer confirms a piece, or confirms
   * other data that was queued ahead of a piece. A reconnect does not reset the counter.
   */
  get deliveredPieces(): number {
    return this.#deliveredPieces;
  }

  /**
   * Sends a frame whose payload consists of `parts`, which must not change afterwards. Returns false if the frame was dropped
   * because the link is down or its buffer is full.
   */
  send(parts: readonly Buffer[]): boolean {
    const stream = this.#stream;
    if (!this.#open || stream === undefined) return false;
    if (this.#bufferedBytes > this.#options.bufferedBytesMax) return false;
    const bytes = sizeOf(parts);
    const wholeBytesMax = this.#carefulTurns > 0 ? slowWholeBytesMax : quickWholeBytesMax;
    if (this.#takesPieces && bytes > wholeBytesMax) this.#writePieces(stream, parts);
    else this.#write(stream, [frameHeader(bytes), ...parts]);
    this.#bytesSinceEcho += bytes;
    if (this.#bytesSinceEcho >= echoEveryBytes) this.#requestEcho(stream);
    return true;
  }

  /**
   * Returns whether the peer has confirmed that all data sent so far has arrived. If data was sent since the last request for a
   * confirmation (an echo), this method sends a new request.
   */
  checkArrival(): boolean {
    const stream = this.#stream;
    if (this.#bytesSinceEcho > 0 && stream !== undefined) this.#requestEcho(stream);
    return this.#echoesRequested === this.#echoesReceived;
  }

  #writePieces(stream: ClientStream, payload: readonly Buffer[]): void {
    for (const parts of splitPayload(payload)) {
      this.#write(stream, parts);
      this.#echoesRequested++;
    }
    this.#echoesRequested--; // The last piece completes the frame and is not echoed.
    this.#lastPieceEcho = this.#echoesRequested;
  }

  #write(stream: ClientStream, parts: readonly Buffer[]): void {
    const bytes = sizeOf(parts);
    this.#bufferedBytes += bytes;
    writeParts(stream, parts, () => {
      if (stream === this.#stream) this.#bufferedBytes -= bytes;
    });
  }

  /** Replaces the connection, unless the link is already reconnecting. */
  reset(): void {
    this.#broke('the follower confirmed no entries');
  }

  /** Ends any pause after failed TLS handshakes. Call it when the peer has connected to this broker, which proves that its certificate works. */
  peerConnected(): void {
    this.#handshakes.reset();
  }

  close(): void {
    this.#closed = true;
    this.#options.connections?.cleared(this.#connection);
    this.#disconnect();
  }

  #dial(address: string): void {
    const { self, peer, name, credentials, wantsLane = false, echoEveryMs, silentTurnsMax } = this.#options;
    // Each attempt uses a new client, because a channel that has failed may stay in backoff after the peer is back.
    const client = (this.#client = openClient(address, credentials, linkOptions));
    const { signal } = (this.#attempt = new AbortController());
    this.#silentTurns = 0;
    this.#bufferedBytes = 0;
    this.#bytesSinceEcho = 0;
    this.#echoesRequested = 0;
    this.#echoesReceived = 0;
    this.#lastPieceEcho = 0;
    this.#timer = this.#clock.every(echoEveryMs, () => this.#checkLiveness());
    const broke = (cause: string): void => (signal.aborted ? undefined : this.#broke(cause));
    const failed = ({ details }: ServiceError): void => broke(failureCause(client, details));
    const dialer = { credentials, metadata: (): Metadata => linkMetadata(self, peer) };
    // The liveness checks limit the whole attempt. The timeout only lets a lane that the network discards fall back to gRPC.
    const timeoutMs = wantsLane ? echoEveryMs * silentTurnsMax : timeoutMsMax;
    const request = { address, client, dialer, path: raftPath(name), wantsLane, timeoutMs, signal };
    openStream(
      { heartbeatSeconds: heartbeatSecondsMax, ...request },
      {
        failed,
        opened: (stream, response, lane) => {
          this.#stream = stream;
          if (lane !== undefined) client.close();
          stream.on('data', () => signal.aborted || this.#onEcho());
          stream.on('error', failed);
          stream.on('end', () => broke('the peer closed the stream'));
          this.#onOpened(response, address);
        },
      },
    );
  }

  #onOpened(response: Metadata, address: string): void {
    const responder = readResponse(response);
    if (responder === undefined) return this.#broke('the response headers were damaged');
    if (responder.formats.known < this.#options.format())
      return this.#broke('the peer runs a release that does not support the data format of the group');
    this.#open = true;
    this.#silentTurns = 0;
    this.#takesPieces = takesPieces(response);
    this.#reopenMs = reopenMsMin;
    this.#handshakes.reset();
    this.#options.connections?.cleared(this.#connection);
    if (!this.#events.opened(responder, address)) return;
    this.#search.found();
    this.#foundAt = address;
  }

  #onEcho(): void {
    this.#silentTurns = 0;
    this.#echoesReceived++;
    if (this.#echoesReceived <= this.#lastPieceEcho) this.#deliveredPieces++;
    if (this.#echoesReceived > this.#echoesRequested) this.#broke('the stream was damaged');
  }

  /**
   * Replaces the connection if the peer has been silent for too long. Otherwise, asks the peer to echo an empty message.
   *
   * While an echo is outstanding, the link requests another only if it has sent more data. The outstanding echo may have been
   * lost, and replies to further requests would then hide the loss and keep the damaged connection open permanently.
   */
  #checkLiveness(): void {
    if (this.#silentTurns > 0) this.#carefulTurns = carefulTurnsMax;
    else if (this.#carefulTurns > 0) this.#carefulTurns--;
    this.#silentTurns++;
    const turns = this.#silentTurns / this.#steps;
    const isElsewhere = this.#search.shouldContinue && (this.#open || turns > connectTurnsMax);
    if (isElsewhere || turns > this.#options.silentTurnsMax)
      this.#broke(
        this.#open && isElsewhere
          ? 'the disk id of the peer differs from the one registered for this member'
          : 'the peer did not respond in time',
      );
    else if (this.#stream !== undefined && this.checkArrival()) this.#requestEcho(this.#stream);
  }

  /** How many consecutive responses the link is waiting for. */
  get #steps(): number {
    return this.#options.wantsLane === true && !this.#open ? laneSteps : 1;
  }

  #requestEcho(stream: ClientStream): void {
    this.#bytesSinceEcho = 0;
    this.#echoesRequested++;
    writeParts(stream, [echo]);
  }

  get #connection(): Connection {
    return { kind: 'replication', peer: this.#options.peer, address: this.address };
  }

  #disconnect(): void {
    this.#timer?.[Symbol.dispose]();
    this.#attempt?.abort();
    this.#stream?.cancel();
    this.#client?.close();
    this.#attempt = this.#stream = undefined;
  }

  #broke(cause: string): void {
    if (this.#attempt === undefined) return;
    this.#options.connections?.failed(this.#connection, cause);
    this.#handshakes.failed(cause, this.#clock.monotonicMs());
    this.#disconnect();
    if (this.#open) {
      this.#open = false;
      this.#events.broken();
    }
    this.#reopenAfterPause();
  }

  #reopenAfterPause(): void {
    if (this.#closed) return;
    if (this.#handshakes.isPaused(this.#clock.monotonicMs()))
      this.#timer = this.#clock.after(pauseCheckMs, () => this.#reopenAfterPause());
    else this.#reopen();
  }

  /**
   * Reconnects once a TCP probe finds the port open. Without the probe, connection attempts to an unresponsive host would pile up
   * and all succeed when the host returns.
   */
  #reopen(): void {
    const dialAt = this.#clock.monotonicMs() + this.#reopenMs;
    this.#reopenMs = Math.min(this.#reopenMs * 2, reopenMsMax);
    const address = this.#search.next();
    void probe(address).then((port) => {
      if (this.#closed) return;
      if (port.state !== 'open') this.#options.connections?.failed(this.#connection, port.cause);
      if (port.state === 'refused' && address === this.#foundAt) this.#events.refused();
      const next = (): void => (port.state === 'open' ? this.#dial(address) : this.#reopen());
      this.#timer = this.#clock.after(Math.max(0, dialAt - this.#clock.monotonicMs()), next);
    });
  }
}
