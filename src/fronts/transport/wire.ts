import type { Duplex } from 'node:stream';
import type { Logger } from 'pino';
import { channelLimits, type Channel } from './channel.ts';
import { tickMs, type ConnectionSet, type PortConnection } from './connection-set.ts';
import { Output } from './output.ts';

/** A wire never calls its listener after it has been closed. */
export interface WireListener {
  onData(chunk: Buffer): void;
  /** `Wire.isFull` has become false. */
  onDrain(): void;
  /** The client has closed the connection, or the connection has failed. The listener must close the wire, now or later. */
  onEnd(): void;
  /** The handshake took too long, or the client was silent for too long. The listener must close the wire. */
  onTimeout(): void;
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

/** One client's connection as a stream of bytes. It enforces timeouts, and writes to the socket once per turn of the event loop. */
export class Wire implements PortConnection {
  readonly remoteAddress: string;
  readonly transport: Channel['transport'];
  /** An encoder can write here directly to avoid a copy, if it calls `queued` afterwards and needs no message boundaries. */
  readonly output: Output = new Output();
  /** The keep-alive timeout, or 0 for none. A protocol that also needs heartbeats sets it with `keepAlive`. */
  timeoutMs = 0;
  readonly #stream: Duplex;
  readonly #onAccept: Channel['onAccept'];
  readonly #keepsBoundaries: boolean;
  readonly #set: ConnectionSet;
  readonly #listener: WireListener;
  #state: 'new' | 'open' | 'closed' = 'new';
  #heartbeats: KeepAlive | undefined;
  /** The time counted towards the state's timeout. It grows by ticks, so a stalled broker does not disconnect its clients. */
  #waitedMs: number;
  #sinceWriteMs = 0;
  #hasEnded = false;
  #isFlushScheduled = false;
  #owesDrain = false;

  constructor(channel: Channel, set: ConnectionSet, createListener: (wire: Wire) => WireListener) {
    this.remoteAddress = channel.remoteAddress;
    this.transport = channel.transport;
    this.#waitedMs = channel.waitedMs;
    this.#stream = channel.stream;
    this.#onAccept = channel.onAccept;
    this.#keepsBoundaries = channel.keepsBoundaries === true;
    this.#set = set;
    set.members.add(this);
    // Bound methods use less memory than closures, which matters for a large fleet of idle clients.
    const onEnd = this.#end.bind(this);
    channel.stream.on('data', this.receive.bind(this)).on('drain', this.#drained.bind(this));
    channel.stream.on('end', onEnd).on('error', onEnd).on('close', onEnd);
    this.#listener = createListener(this);
  }

  get logger(): Logger {
    return this.#set.logger;
  }

  get isNew(): boolean {
    return this.#state === 'new';
  }

  /** Whether the client has too many unread bytes. The listener's `onDrain` follows when it has read them. */
  get isFull(): boolean {
    return this.output.bytes + this.#stream.writableLength >= channelLimits.unsentBytes;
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

  /** The caller must not modify the bytes afterwards. */
  write(bytes: Buffer): void {
    if (this.#state === 'closed') return;
    if (this.#keepsBoundaries) this.output.appendChunk(bytes);
    else this.output.append(bytes);
    this.queued();
  }

  /** Schedules the write of the bytes that were added to `output`. */
  queued(): void {
    this.#sinceWriteMs = 0;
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
    if (this.#state !== 'closed') this.#stream.pause();
  }

  resume(): void {
    this.#stream.resume();
  }

  /** Sends the remaining output and closes the connection. */
  close(): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    this.#waitedMs = 0;
    this.output.flush(this.#stream);
    // Keep reading, because closing a socket with unread bytes resets it, and the client could lose the last output.
    this.#stream.end().resume();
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
    if (this.#state === 'closed') return;
    this.restartTimeout();
    try {
      this.#listener.onData(chunk);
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
    if (this.#state === 'closed' || stream.writableNeedDrain) return;
    this.output.flush(stream);
    if (!this.#owesDrain || this.isFull || !stream.writable) return;
    this.#owesDrain = false;
    this.#listener.onDrain();
  }

  #drained(): void {
    // A client that reads is alive, even if its heartbeats are stuck behind input that is paused.
    if (this.isPaused) this.restartTimeout();
    this.flushSoon();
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
    if (this.#stream.destroyed) this.#set.members.delete(this);
    if (this.#hasEnded || this.#state === 'closed') return;
    this.#hasEnded = true;
    this.#listener.onEnd();
  }
}
