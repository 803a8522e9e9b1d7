import type { Refusal } from '../../../errors/outcome.ts';
import type { StoredMqttMessage } from '../../../model/mqtt/message.ts';
import { tickMs } from '../../transport/connection-set.ts';
import type { Wire, WireListener } from '../../transport/wire.ts';
import { connectByte, decodeConnect, defaultPeer, readProtocol, versionBytes } from './decode-connect.ts';
import { checkSize, Decoder, firstByte } from './decoder.ts';
import { writePublish } from './encode-publish.ts';
import {
  encodeAcceptance,
  encodeDisconnect,
  encodeFailure,
  encodeRefusal,
  encodeResults,
} from './encode-responses.ts';
import { Framer, packetsPerTurn } from './framer.ts';
import { limits } from './limits.ts';
import type { Acceptance, DeliveryOptions, Link, LinkListener, LinkOptions, OnConnect } from './link.ts';
import {
  reason,
  type Acknowledgement,
  type Problem,
  type Subscribe,
  type Unsubscribe,
  type Version,
} from './packets.ts';
import { malformed, PacketError } from './reader.ts';
import { nextTurn, type Clock } from '../../../runtime/clock.ts';

const pingResponse = Buffer.of(firstByte.pingresp, 0);
const acknowledgementBytes = 4;
const unknownPeer = defaultPeer({ version: 4, versionName: '3.1.1', isBridge: false });
/** A client times out after 1.5 keep-alive intervals. */
const timeoutMsPerSecond = 1500;

/** Implements `Link` on a wire. */
export class StreamLink implements Link, WireListener {
  readonly #wire: Wire;
  readonly #onConnect: OnConnect;
  readonly #options: LinkOptions;
  readonly #clock: Clock;
  readonly #framer = new Framer();
  /** A link is `new` until CONNECT has arrived, and then `connecting` until it is accepted. */
  #state: 'new' | 'connecting' | 'open' | 'closed' = 'new';
  #peer = unknownPeer;
  #decoder: Decoder | undefined;
  #listener: LinkListener | undefined;
  /** The bytes of the responses queued since the link became full. */
  #responseBytes = 0;
  /** The number of buffered PINGREQs that were answered while the link was paused. */
  #answeredPings = 0;
  /** The reason code of the first DISCONNECT that waits for `resume`. */
  #pendingDisconnect: number | undefined;
  /** How long the link has not read from its wire since it last sent an unsolicited PINGRESP. */
  #unreadMs = 0;
  #isPaused = false;
  #isProcessing = false;
  #isYielding = false;
  #hasInputEnded = false;

  constructor(wire: Wire, clock: Clock, onConnect: OnConnect, options: LinkOptions = {}) {
    this.#wire = wire;
    this.#clock = clock;
    this.#onConnect = onConnect;
    this.#options = options;
  }

  get security(): Link['security'] {
    return this.#wire.security;
  }

  get remoteAddress(): string {
    return this.#wire.remoteAddress;
  }

  get transport(): Link['transport'] {
    return this.#wire.transport;
  }

  get version(): Version {
    return this.#peer.version;
  }

  get versionName(): Link['versionName'] {
    return this.#peer.versionName;
  }

  get isFull(): boolean {
    return this.#wire.isFull || this.#wire.awaitsMemory;
  }

  get bufferedBytes(): number {
    return this.#framer.bufferedBytes;
  }

  get expectedBytes(): number {
    return Math.min(this.#framer.packetBytes, limits.publishBytes);
  }

  get hasPendingDisconnect(): boolean {
    return this.#pendingDisconnect === reason.success;
  }

  accept(acceptance: Acceptance): void {
    if (this.#state !== 'connecting') return;
    const serverKeepAlive = this.#limitKeepAlive(acceptance.maxKeepAliveSeconds);
    if (!this.#respond(encodeAcceptance(this.#peer, acceptance, serverKeepAlive))) return;
    this.#state = 'open';
    this.#wire.accept();
    this.#processSoon();
  }

  admit(payload: Buffer): boolean {
    return this.#wire.admit(payload);
  }

  publish(message: StoredMqttMessage, options: DeliveryOptions): boolean {
    if (this.#state !== 'open') return true;
    if (!writePublish(this.#wire.output, this.#peer, message, options)) return false;
    this.#wire.queued();
    return true;
  }

  acknowledge(type: Acknowledgement['type'], id: number, problem?: Problem): void {
    if (this.#state !== 'open') return;
    if (problem !== undefined) {
      if (this.version === 5) return void this.#respond(encodeFailure(this.#peer, type, id, problem));
      if (type === 'puback' || type === 'pubrec') return this.close(problem);
    }
    this.#wire.output.byte(firstByte[type]);
    this.#wire.output.byte(2);
    this.#wire.output.uint16(id);
    this.#queuedResponse(acknowledgementBytes);
  }

  respond(type: 'suback' | 'unsuback', id: number, results: readonly (number | Problem)[]): void {
    if (this.#state !== 'open') return;
    if (type === 'unsuback' && this.version === 4) {
      // This UNSUBACK would claim success. That is true only for an invalid filter, which cannot have a subscription.
      const problems = results.filter((result) => typeof result !== 'number');
      const failure = problems.find(({ code }) => code !== reason.topicFilterInvalid);
      if (failure !== undefined) return this.close(failure);
    }
    this.#respond(encodeResults(this.#peer, type, id, results));
  }

  takeSubscriptionChange(): Subscribe | Unsubscribe | undefined {
    if (!this.#framer.readHeader()) return undefined;
    const { first, packetBytes } = this.#framer;
    if (first !== firstByte.subscribe && first !== firstByte.unsubscribe) return undefined;
    checkSize(first, packetBytes);
    const reader = this.#framer.take();
    const packet = reader && this.#decoder?.decode(first, reader);
    if (typeof packet !== 'object') return undefined;
    return packet.type === 'subscribe' || packet.type === 'unsubscribe' ? packet : undefined;
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.#processSoon();
  }

  close(problem?: Problem): void {
    if (this.#state === 'closed') return;
    if (problem !== undefined) this.#report(problem);
    this.#state = 'closed';
    this.#framer.clear();
    this.#wire.close();
    const listener = this.#listener;
    this.#listener = undefined;
    if (listener !== undefined) queueMicrotask(() => listener.onClose(problem));
  }

  onData(chunk: Buffer): void {
    this.#framer.push(chunk);
    this.#process();
  }

  onDrain(): void {
    this.#responseBytes = 0;
    this.#listener?.onDrain();
    this.#process();
  }

  onEnd(): void {
    this.#hasInputEnded = true;
    if (this.#state !== 'connecting' || this.#framer.bufferedBytes > 0) return this.#process();
    this.#options.onAbandoned?.();
    this.close();
  }

  onTick(): void {
    if (this.#state === 'open') this.#keepClientAlive();
    if (this.#state === 'connecting' || this.#isPaused) this.#wire.restartTimeout();
  }

  onTimeout(): void {
    if (this.#state === 'new') return this.#wire.destroy();
    const text = `the client sent nothing for ${this.#wire.timeoutMs / 1000} s, which is 1.5 times its keep-alive interval`;
    this.close({ code: reason.keepAliveTimeout, text });
  }

  onOverload({ message }: Refusal): void {
    this.close({ code: reason.serverBusy, text: message, isTransient: true });
  }

  onShutdown(): void {
    this.close({ code: reason.serverShuttingDown, text: 'the broker is shutting down', isTransient: true });
  }

  /** Returns the interval that replaces the client's, if the client has requested a longer one or none. */
  #limitKeepAlive(maxSeconds: number | undefined): number | undefined {
    if (maxSeconds === undefined || this.version === 4) return undefined;
    const maxMs = maxSeconds * timeoutMsPerSecond;
    if (this.#wire.timeoutMs > 0 && this.#wire.timeoutMs <= maxMs) return undefined;
    this.#wire.timeoutMs = maxMs;
    return maxSeconds;
  }

  /**
   * A PINGREQ may be stuck behind bytes that the link has no room to read. The link then sends a PINGRESP twice per keep-alive
   * interval, so that the client does not mistake backpressure for a dead connection.
   */
  #keepClientAlive(): void {
    this.#unreadMs = this.#wire.isPaused && !this.#wire.isFull ? this.#unreadMs + tickMs : 0;
    if (this.#wire.timeoutMs === 0 || this.#unreadMs < this.#wire.timeoutMs / 3) return;
    this.#unreadMs = 0;
    this.#respond(pingResponse);
  }

  #report(problem: Problem): void {
    this.#wire.logger.debug({ client: this.remoteAddress, ...problem }, 'closing an MQTT connection');
    if (this.#state === 'new') this.#options.onInvalid?.(this.remoteAddress, problem);
    if (problem.isSilent === true) return;
    if (this.#state !== 'open' && problem.isTransient === true && this.#options.reportsTransient !== true)
      return;
    const packet = (this.#state === 'open' ? encodeDisconnect : encodeRefusal)(this.#peer, problem);
    if (packet !== undefined && packet.length <= this.#peer.maximumPacketBytes) this.#wire.write(packet);
  }

  /** Returns false, and closes the link, if the client cannot receive a packet of this size. */
  #respond(packet: Buffer): boolean {
    if (packet.length > this.#peer.maximumPacketBytes) {
      const text = `a response of ${packet.length} bytes exceeds the client's Maximum Packet Size`;
      this.close({ code: reason.packetTooLarge, text });
      return false;
    }
    this.#wire.output.append(packet);
    this.#queuedResponse(packet.length);
    return true;
  }

  #queuedResponse(bytes: number): void {
    this.#wire.queued();
    if (this.#wire.isFull) this.#responseBytes += bytes;
  }

  /** Defers processing, so that the listener is never called from within one of its own calls to the link. */
  #processSoon(): void {
    queueMicrotask(() => this.#process());
  }

  get #isHeld(): boolean {
    if (this.#state !== 'open') return this.#state !== 'new';
    return (
      this.#isPaused ||
      this.#isYielding ||
      (this.#responseBytes >= limits.unsentResponseBytes && !this.#hasInputEnded)
    );
  }

  #process(): void {
    if (this.#isProcessing) return;
    this.#isProcessing = true;
    try {
      this.#processPackets();
      if (this.#state === 'open' && this.#isPaused) this.#lookAhead();
    } catch (error) {
      this.#fail(error);
    }
    this.#isProcessing = false;
    if (this.#isHeld) {
      if (this.#framer.bufferedBytes >= limits.readAheadBytes) this.#wire.pause();
    } else if (this.#hasInputEnded) this.close();
    else this.#wire.resume();
  }

  #processPackets(): void {
    for (let count = 1; !this.#isHeld && this.#framer.readHeader() && this.#processPacket(); count += 1)
      if (count === packetsPerTurn) void this.#yield();
  }

  async #yield(): Promise<void> {
    this.#isYielding = true;
    await nextTurn(this.#clock);
    this.#isYielding = false;
    this.#process();
  }

  /** Finds the buffered packets that must not wait for `resume`. */
  #lookAhead(): void {
    this.#framer.lookAhead((first, reader) => {
      if (first === firstByte.disconnect)
        this.#pendingDisconnect ??= reader.isDone ? reason.success : reader.byte();
      else if (first === firstByte.pingreq && reader.isDone) {
        this.#answeredPings += 1;
        this.#respond(pingResponse);
      }
    });
  }

  /** Processes the packet whose header has been read. Returns false if the packet is incomplete. */
  #processPacket(): boolean {
    if (this.#decoder === undefined) return this.#processConnect();
    const { first, packetBytes } = this.#framer;
    checkSize(first, packetBytes);
    const reader = this.#framer.take();
    if (reader === undefined) return false;
    const packet = this.#decoder.decode(first, reader);
    if (packet === 'pingreq') {
      if (this.#answeredPings > 0) this.#answeredPings -= 1;
      else this.#respond(pingResponse);
    } else if (packet.type === 'disconnect') {
      this.#pendingDisconnect = undefined;
      this.#listener?.onPacket(packet);
      this.close();
    } else this.#listener?.onPacket(packet);
    return true;
  }

  #processConnect(): boolean {
    const { first, packetBytes } = this.#framer;
    if (first !== connectByte) malformed('the first packet must be CONNECT');
    // The version determines the format of a refusal, so read it before anything else can fail.
    const head = this.#framer.peek(versionBytes);
    if (head === undefined) return false;
    this.#peer = defaultPeer(readProtocol(head));
    checkSize(first, packetBytes, limits.connectBytes);
    const reader = this.#framer.take();
    if (reader === undefined) return false;
    const { connect, peer } = decodeConnect(reader);
    this.#peer = peer;
    this.#decoder = new Decoder(peer);
    this.#state = 'connecting';
    this.#wire.timeoutMs = connect.keepAliveSeconds * timeoutMsPerSecond;
    this.#wire.endHandshake();
    this.#listener = this.#onConnect(this, connect);
    return true;
  }

  #fail(error: unknown): void {
    if (error instanceof PacketError) return this.close(error.problem);
    this.#wire.logger.error({ err: error, client: this.remoteAddress }, 'failed to process an MQTT packet');
    this.close({ code: reason.unspecifiedError, text: 'the broker failed to process a packet; see its log' });
  }
}
