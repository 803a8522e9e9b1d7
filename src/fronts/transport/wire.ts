import type { Duplex } from 'node:stream';
import type { Logger } from 'pino';
import { largeBytes } from '../../bytes/shared-bytes.ts';
import type { Refusal } from '../../errors/outcome.ts';
import { evictionText, type Account } from '../../net/memory/account.ts';
import { Admission } from '../../net/memory/admission.ts';
import { smallBytes } from '../../net/memory/budget.ts';
import { deliveryMemory } from '../../net/memory/delivery-memory.ts';
import { Outbox } from '../../net/memory/outbox.ts';
import { socketReadAheadBytes, Upload, uploads } from '../../net/memory/uploads.ts';
import { channelLimits, type BufferedInput, type Channel } from './channel.ts';
import { tickMs, type ConnectionSet, type PortConnection } from './connection-set.ts';
import { Output } from './output.ts';

/** A wire never calls its listener after it has been closed. */
export interface WireListener extends BufferedInput {
  onData(chunk: Buffer): void;
  /** `Wire.isFull` has become false. */
  onDrain(): void;
  /** The client has closed the connection, or the connection has failed. The listener must close the wire, now or later. */
  onEnd(): void;
  /** The handshake took too long, or the client was silent for too long. The listener must close the wire. */
  onTimeout(): void;
  /** The server has no memory for the unfinished request. The listener must close the wire. */
  onOverload(refusal: Refusal): void;
  /** The port is closing. The listener must close the wire. */
  onShutdown(): void;
  /** Called before each write to the socket, so that the listener can add the responses that it has batched. */
  onFlush?(): void;
  /** Called every `tickMs` after the handshake, before the wire checks the keep-alive timeout. */
  onTick?(): void;
}

export interface KeepAlive {
  /** How long the client may be silent, or 0 for no limit. */
  readonly timeoutMs: number;
  /** How long the server may be silent, or 0 for no limit. Heartbeats are never sent more often than every `tickMs`. */
  readonly intervalMs: number;
  readonly heartbeat: Buffer;
}

const noInput: BufferedInput = { bufferedBytes: 0, expectedBytes: 0 };

/** One client's connection as a stream of bytes. It enforces timeouts, and writes to the socket once per turn of the event loop. */
export class Wire implements PortConnection {
  readonly remoteAddress: string;
  readonly security: Channel['security'];
  readonly transport: Channel['transport'];
  /** An encoder can write here directly to avoid a copy, if it calls `queued` afterwards and needs no message boundaries. */
  readonly output: Output = new Output();
  /** The keep-alive timeout, or 0 for none. A protocol that also needs heartbeats sets it with `keepAlive`. */
  timeoutMs = 0;
  readonly #stream: Duplex;
  readonly #onAccept: Channel['onAccept'];
  readonly #announce: Channel['announce'];
  readonly #outbox: Outbox;
  readonly #set: ConnectionSet;
  readonly #listener: WireListener;
  readonly #carrierInput: BufferedInput | undefined;
  /** Created when the client first sends a large request. */
  #upload: Upload | undefined;
  #isPausedByListener = false;
  #state: 'new' | 'open' | 'closed' = 'new';
  #heartbeats: KeepAlive | undefined;
  /** The time counted towards the state's timeout. It grows by ticks, so a stalled broker does not disconnect its clients. */
  #waitedMs: number;
  #sinceWriteMs = 0;
  #hasEnded = false;
  #isFlushScheduled = false;
  #owesDrain = false;
  #admission: Admission | undefined;
  #unsentBytesMax: number = channelLimits.unsentBytes;

  constructor(channel: Channel, set: ConnectionSet, createListener: (wire: Wire) => WireListener) {
    this.remoteAddress = channel.remoteAddress;
    this.security = channel.security;
    this.transport = channel.transport;
    this.#waitedMs = channel.waitedMs;
    this.#stream = channel.stream;
    this.#onAccept = channel.onAccept;
    this.#announce = channel.announce;
    this.#outbox = new Outbox(channel.stream, this);
    this.#carrierInput = channel.input;
    this.#set = set;
    set.members.add(this);
    // Bound methods use less memory than closures, which matters for a large fleet of idle clients.
    const onEnd = this.#end.bind(this);
    channel.stream.on('data', this.receive.bind(this));
    channel.stream.on('end', onEnd).on('error', onEnd).on('close', onEnd);
    if (channel.input !== undefined) channel.stream.on('input', this.#countInput.bind(this));
    this.#listener = createListener(this);
  }

  get logger(): Logger {
    return this.#set.logger;
  }

  /** A protocol charges the deliveries that it cannot write yet to this account. */
  get account(): Account {
    return this.#outbox.account;
  }

  get isNew(): boolean {
    return this.#state === 'new';
  }

  /** Whether the client has too many unread bytes. The listener's `onDrain` follows when it has read them. */
  get isFull(): boolean {
    return this.output.bytes + this.#outbox.bytes >= this.#unsentBytesMax;
  }

  get isPaused(): boolean {
    return this.#stream.isPaused();
  }

  /** Replaces the handshake timeout with the keep-alive timeout, even though the client may not have authenticated yet. */
  endHandshake(): void {
    if (this.#state !== 'new') return;
    this.#state = 'open';
    this.#waitedMs = 0;
  }

  /** Ends the handshake, and the limits that apply until the client has authenticated. */
  accept(): void {
    this.endHandshake();
    if (this.#state === 'open') this.#onAccept?.();
  }

  /** The settings take effect once the handshake has ended. */
  keepAlive(settings: KeepAlive): void {
    this.timeoutMs = settings.timeoutMs;
    this.#heartbeats = settings;
  }

  /** Restarts the keep-alive timeout, as input from the client does. */
  restartTimeout(): void {
    if (this.#state === 'open') this.#waitedMs = 0;
  }

  get awaitsMemory(): boolean {
    return this.#admission?.isWaiting === true;
  }

  /**
   * Returns whether a payload fits the memory budget, for a protocol that reads once for all its clients. If not, the listener's
   * `onDrain` follows when memory is reserved.
   */
  admit(payload: Buffer): boolean {
    if (payload.length < largeBytes || this.#state === 'closed') return true;
    this.#admission ??= new Admission(() => {
      this.#owesDrain = true;
      this.flushSoon();
    });
    return this.#admission.admitNow([payload]) !== undefined;
  }

  /** Writes one message. The caller must not modify its parts afterwards. */
  write(...parts: readonly Buffer[]): void {
    if (this.#state === 'closed') return;
    this.#announce?.(parts);
    for (const part of parts)
      if (this.#announce === undefined) this.output.append(part);
      else this.output.appendChunk(part);
    this.queued();
  }

  /** Schedules the write of the bytes that were added to `output`. */
  queued(): void {
    this.#sinceWriteMs = 0;
    // Large output is charged to the memory budget at once, because the flush may be several turns away.
    if (this.output.bytes >= largeBytes) this.#outbox.add(this.output.take());
    this.#owesDrain ||= this.isFull;
    this.flushSoon();
  }

  flushSoon(): void {
    if (this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    this.#set.flushSoon(this);
  }

  /** Stops reading. This suspends the keep-alive timeout, unless the client has stopped reading too. */
  pause(): void {
    this.#isPausedByListener = true;
    if (this.#state !== 'closed') this.#stream.pause();
  }

  /** Continues to read, as soon as the memory budget allows. */
  resume(): void {
    this.#isPausedByListener = false;
    this.#countInput(0);
  }

  /** Sends the remaining output and closes the connection. */
  close(): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    this.#admission?.close();
    const hasBacklog = this.#upload?.isPaused === true;
    if (this.#upload !== undefined) uploads.close(this.#upload);
    this.#waitedMs = 0;
    this.#outbox.add(this.output.take());
    this.#outbox.finish(() => this.#stream.end());
    // Keep reading, because closing a socket with unread bytes resets it, and the client could lose the last output.
    // A paused upload is the exception: discarding megabytes from each of many clients would delay Raft's heartbeats.
    if (hasBacklog) this.#waitedMs = channelLimits.lingerMs - tickMs;
    else this.#stream.resume();
  }

  shutDown(): void {
    if (this.#state !== 'closed') this.#listener.onShutdown();
  }

  destroy(): void {
    this.#stream.destroy();
    this.#end();
    this.close();
  }

  receive(chunk: Buffer): void {
    if (this.#state === 'closed' || this.#upload?.state === 'closed') return;
    this.restartTimeout();
    try {
      this.#listener.onData(chunk);
      if (this.#carrierInput === undefined) this.#countInput(chunk.length);
    } catch (error) {
      this.logger.error({ err: error, client: this.remoteAddress }, "failed to process a client's input");
      this.destroy();
    }
  }

  tick(): void {
    this.#waitedMs += tickMs;
    if (this.#state === 'open') this.#checkKeepAlive();
    else if (this.#state === 'new') this.#timeOutAfter(channelLimits.connectMs);
    else if (this.#waitedMs > channelLimits.lingerMs) this.destroy();
  }

  flush(): void {
    if (this.#state !== 'closed') this.#listener.onFlush?.();
    this.#isFlushScheduled = false;
    const stream = this.#stream;
    if (this.#state === 'closed') return;
    if (!stream.writableNeedDrain) this.#outbox.add(this.output.take());
    this.#outbox.flush();
    this.#unsentBytesMax = deliveryMemory.isFull
      ? channelLimits.unsentBytesAtLimit
      : channelLimits.unsentBytes;
    this.#owesDrain ||= this.isFull;
    if (!this.#owesDrain || this.isFull || !stream.writable) return;
    this.#owesDrain = false;
    this.#listener.onDrain();
  }

  /** Disconnects a client that has stopped reading, because other clients need its memory. */
  evict(): void {
    this.logger.warn({ client: this.remoteAddress }, evictionText);
    this.destroy();
  }

  onWritten(): void {
    // A client that reads is alive, even if its heartbeats are stuck behind input that is paused.
    if (this.isPaused) this.restartTimeout();
    if (this.#owesDrain || this.output.bytes > 0) this.flushSoon();
  }

  /** Counts the buffered input against the memory budget, and pauses or resumes reading. */
  #countInput(receivedBytes: number): void {
    const listener = this.#listener;
    const carrier = this.#carrierInput ?? noInput;
    const isCarrierBuffering = carrier.bufferedBytes > smallBytes;
    if (this.#state === 'closed') {
      // A closed wire reads only to discard the input, which a carrier cannot do in the middle of a message.
      if (isCarrierBuffering) this.#stream.destroy();
      return;
    }
    if (receivedBytes > 0) this.restartTimeout();
    const bufferedBytes = listener.bufferedBytes + carrier.bufferedBytes;
    const { expectedBytes } = isCarrierBuffering ? carrier : listener;
    if (bufferedBytes > smallBytes) this.#upload ??= this.#createUpload();
    if (this.#upload !== undefined) uploads.update(this.#upload, bufferedBytes, expectedBytes, receivedBytes);
    this.#regulate();
  }

  #regulate(): void {
    if (this.#isPausedByListener || this.#upload?.isPaused === true) this.#stream.pause();
    else this.#stream.resume();
  }

  #createUpload(): Upload {
    return new Upload({
      readAheadBytes: socketReadAheadBytes,
      isHeldBack: () => this.#isPausedByListener && !this.isFull,
      proceed: () => this.#regulate(),
      // The listener must not be called from within one of its own calls to the wire.
      refuse: (refusal) =>
        queueMicrotask(() => {
          if (this.#state !== 'closed') this.#listener.onOverload(refusal);
        }),
    });
  }

  #checkKeepAlive(): void {
    this.#listener.onTick?.();
    if (this.isPaused && !this.isFull) this.restartTimeout();
    if (this.#heartbeats !== undefined) this.#sendHeartbeatIfDue(this.#heartbeats);
    if (this.timeoutMs > 0) this.#timeOutAfter(this.timeoutMs);
  }

  #sendHeartbeatIfDue({ intervalMs, heartbeat }: KeepAlive): void {
    this.#sinceWriteMs += tickMs;
    if (intervalMs > 0 && this.#sinceWriteMs + tickMs >= intervalMs && !this.isFull) this.write(heartbeat);
  }

  #timeOutAfter(timeoutMs: number): void {
    // The first tick may have come immediately, so it does not count.
    if (this.#waitedMs - tickMs < timeoutMs) return;
    this.#waitedMs = 0;
    this.#listener.onTimeout();
  }

  #end(): void {
    if (this.#stream.destroyed) {
      this.#set.members.delete(this);
      this.#outbox.close();
    }
    if (this.#hasEnded || this.#state === 'closed') return;
    this.#hasEnded = true;
    this.#listener.onEnd();
  }
}
