import { performance } from 'node:perf_hooks';
import { clearInterval, setInterval } from 'node:timers';
import { status, type Client, type ServiceError } from '@grpc/grpc-js';

import { FlotillaError } from '../../../errors/flotilla-error.ts';
import { refused, unknown, type Outcome } from '../../../errors/outcome.ts';
import { brokersInHeaders } from '../../../proto/broker-addresses.ts';
import { DecodeError } from '../../../bytes/bytes.ts';
import { openClient } from '../../../net/channel.ts';
import { dataFormats } from '../../../model/data-formats.ts';
import { advertisedFormats } from '../../../proto/format-headers.ts';
import { plainDialer, withHeaders, type Dialer } from '../../../net/dialer.ts';
import { LaneStream, type ClientStream } from '../../../net/streams.ts';
import { errorCodeOf } from '../../../proto/error-trailer.ts';
import {
  decodeProduceResponse,
  produceMethod,
  produceRequestParts,
  type Places,
  type ProduceResult,
  type ProduceHeader,
} from '../../../proto/produce-wire.ts';
import { openStream } from '../../../net/lane/open-stream.ts';
import { mayUseLanes } from '../transport.ts';

export interface ProduceStreamOptions {
  /** The maximum number of frames (produce requests) that may be waiting for a response. @default 128 */
  readonly inFlightMax?: number;
  /** How long the cluster may take to store a produce request that has no timeout of its own. @default 10000 */
  readonly timeoutMs?: number;
  /** How long to wait for the server to accept the stream. @default 5000 */
  readonly connectTimeoutMs?: number;
  /** Aborts the connection attempt. */
  readonly signal?: AbortSignal;
  /** The default namespace for topics. @default '' */
  readonly namespace?: string;
  /** Provides the TLS settings and signs the request. @default plaintext, unsigned */
  readonly dialer?: Dialer;
}

interface FrameOptions {
  /** How long the cluster may take to store this produce request. @default the stream's `timeoutMs` */
  readonly timeoutMs?: number;
  /** How long the caller keeps retrying the request. A slow leader may store it until then. @default `timeoutMs` */
  readonly retryMs?: number;
  /** True if the caller guarantees that no earlier attempt can have stored these messages. @default false */
  readonly isFirstAttempt?: boolean;
  /** True if the broker may store the messages separately instead of atomically. @default false */
  readonly isNonAtomic?: boolean;
}

type OnFrameOutcome = (outcome: Outcome<Places>, owners?: ProduceResult['owners']) => void;

interface Waiting {
  readonly onOutcome: OnFrameOutcome;
  readonly sentMs: number;
  readonly untilMs: number;
  /** The number of sweeps since `untilMs`. */
  lateSweeps: number;
  /** The encoded produce request while it waits for space in the stream's write buffer. */
  unwritten: readonly Buffer[] | undefined;
}

/**
 * How many sweeps the client waits for a response after a produce request's own timeout has expired. Elapsed time would not do, because
 * a process that was blocked runs its timers before it reads the responses that arrived meanwhile.
 */
const graceSweeps = 5;
const heartbeatSeconds = 5;
const sweepMs = 100;
const noResponse = 'timed out waiting for a response';

/**
 * The client for `flotilla.v1.Produce`. It sends frames (produce requests) and reports one outcome for each frame. If the stream
 * breaks, the frames in flight have an unknown outcome, and the stream cannot be reused. The caller can then connect to any
 * server and retry with the same message ids.
 */
export class ProduceStream implements AsyncDisposable {
  readonly #client: Client;
  readonly #stream: ClientStream;
  readonly #inFlightMax: number;
  readonly #timeoutMs: number;
  readonly #waiting = new Map<number, Waiting>();
  readonly #sweepTimer: NodeJS.Timeout;
  readonly #closing = new AbortController();
  #lastResponseMs = 0;
  #sequence = 0;
  /**
   * The sequence number of the last produce request that `#write` has processed, by writing it or skipping it as timed
   * out.
   */
  #written = 0;
  #broken: string | undefined;
  #blocked = false;
  #takesPacks = false;
  #wake: (() => void)[] = [];
  /** The broker addresses that the server has advertised. */
  brokers: readonly string[] = [];

  /** Opens a produce stream to the server at `address`. Throws UNREACHABLE if the server does not respond in time. */
  static connect(address: string, options: ProduceStreamOptions = {}): Promise<ProduceStream> {
    const { dialer: given = plainDialer, namespace, connectTimeoutMs: timeoutMs = 5000, signal } = options;
    const dialer =
      namespace === undefined ? given : withHeaders(given, () => ({ 'x-mq-namespace': namespace }));
    return new Promise((resolve, reject) => {
      const client = openClient(address, dialer.credentials, {
        'grpc.keepalive_time_ms': heartbeatSeconds * 1000,
        'grpc.keepalive_timeout_ms': 20_000,
      });
      const request = {
        address,
        client,
        dialer,
        path: produceMethod.path,
        wantsLane: mayUseLanes(address, dialer),
        timeoutMs,
        heartbeatSeconds,
        signal,
      };
      openStream(request, {
        opened(call, headers, lane) {
          if (lane !== undefined) client.close();
          const stream = new ProduceStream(client, call, options);
          stream.#takesPacks = advertisedFormats(headers).known >= dataFormats.packs;
          stream.brokers = brokersInHeaders(headers);
          resolve(stream);
        },
        failed(error) {
          client.close();
          reject(refusalOf(address, error));
        },
      });
    });
  }

  private constructor(client: Client, stream: ClientStream, options: ProduceStreamOptions) {
    this.#client = client;
    this.#stream = stream;
    this.#inFlightMax = options.inFlightMax ?? 128;
    this.#timeoutMs = options.timeoutMs ?? 10_000;
    this.#sweepTimer = setInterval(() => this.#sweep(), sweepMs).unref();
    stream.on('data', (frame: Buffer) => this.#onFrame(frame));
    stream.on('error', (error: Error) => this.#finish(error.message));
    stream.on('end', () => this.#finish('the server ended the stream'));
    stream.on('drain', () => {
      this.#blocked = false;
      this.#write();
      this.#wakeAll();
    });
  }

  /** The number of produce requests that are waiting for a response. */
  get inFlight(): number {
    return this.#waiting.size;
  }

  /** Whether the stream is open and can accept another produce request without waiting. */
  get writable(): boolean {
    return this.#broken === undefined && !this.#blocked && this.#waiting.size < this.#inFlightMax;
  }

  /** Whether the server accepts packs (producer batches). Older servers accept only individually encoded messages. */
  get takesPacks(): boolean {
    return this.#takesPacks;
  }

  /** A signal that aborts when the stream has ended or is being closed. */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  /** Why the stream has ended, or undefined while it is open. */
  get broken(): string | undefined {
    return this.#broken;
  }

  /**
   * Sends messages of one topic as one produce request. Each message is an encoded protobuf `Message`. `onOutcome` is called
   * exactly once. If too many requests are in flight, it is called immediately with OVERLOADED. Returns whether the stream can
   * accept another request.
   */
  send(messages: readonly Uint8Array[], onOutcome: OnFrameOutcome, options?: FrameOptions): boolean {
    return this.#enqueue((header) => produceRequestParts(header, messages), onOutcome, options);
  }

  /**
   * Sends a pack (producer batch) as one produce request, and otherwise behaves like `send`. The caller must check `takesPacks`
   * first. The broker deduplicates a retry only if the pack has exactly the same bytes.
   */
  sendPack(pack: Buffer, onOutcome: OnFrameOutcome, options?: FrameOptions): boolean {
    return this.#enqueue((header) => produceRequestParts({ pack, ...header }, []), onOutcome, options);
  }

  #enqueue(
    encode: (header: ProduceHeader) => readonly Buffer[],
    onOutcome: OnFrameOutcome,
    { timeoutMs = this.#timeoutMs, retryMs, isFirstAttempt, isNonAtomic }: FrameOptions = {},
  ): boolean {
    if (this.#broken !== undefined) {
      onOutcome(refused('UNREACHABLE', this.#broken));
      return false;
    }
    if (this.#waiting.size >= this.#inFlightMax) {
      onOutcome(refused('OVERLOADED', `${this.#waiting.size} frames are already in flight`));
      return false;
    }
    const sequence = (this.#sequence += 1);
    const sentMs = performance.now();
    const unwritten = encode({
      sequence,
      timeoutMs,
      retryMs,
      isFirstAttempt,
      isNonAtomic,
      sentMs: Math.ceil(sentMs),
    });
    this.#waiting.set(sequence, { onOutcome, sentMs, untilMs: sentMs + timeoutMs, lateSweeps: 0, unwritten });
    this.#write();
    return this.writable;
  }

  /**
   * Writes queued produce requests, but only while the stream's write buffer has room. Requests wait in this object, because the
   * stream cannot cancel a buffered request. Such a request could reach the leader long after it timed out and was
   * retried, too late for the leader to recognize it as a duplicate.
   */
  #write(): void {
    while (!this.#blocked && this.#written < this.#sequence) {
      const waiting = this.#waiting.get((this.#written += 1));
      if (waiting?.unwritten === undefined) continue;
      this.#blocked = !writeRequest(this.#stream, waiting.unwritten);
      waiting.unwritten = undefined;
    }
  }

  /** Resolves when the stream can accept another produce request, or has ended. */
  async room(): Promise<void> {
    while (!this.writable && this.#broken === undefined) await this.#change();
  }

  /** Resolves when every produce request on this stream has received a response or has timed out. */
  async settled(): Promise<void> {
    while (this.#waiting.size > 0) await this.#change();
  }

  /** Waits for the outcomes of all produce requests in flight, and then closes the stream. */
  async close(): Promise<void> {
    this.#closing.abort();
    await this.settled();
    this.#finish('closed');
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#finish('closed');
    return Promise.resolve();
  }

  #change(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake.push(resolve);
    });
  }

  #onFrame(frame: Buffer): void {
    try {
      const { sequence, outcome, owners } = decodeProduceResponse(frame);
      this.#lastResponseMs = performance.now();
      const waiting = this.#waiting.get(sequence);
      if (waiting === undefined) return; // The request has already timed out.
      this.#waiting.delete(sequence);
      waiting.onOutcome(outcome, owners);
      this.#wakeAll();
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#finish(`malformed response: ${error.message}`);
    }
  }

  /**
   * Reports an unknown outcome for each produce request that has timed out. Also ends the stream if the server seems dead, which
   * means that no response of any kind has arrived since a timed-out request was sent. A live server responds to every request
   * before its timeout.
   */
  #sweep(): void {
    const now = performance.now();
    for (const waiting of this.#waiting.values()) if (waiting.untilMs <= now) waiting.lateSweeps += 1;
    const late = [...this.#waiting].filter(([, { lateSweeps }]) => lateSweeps > graceSweeps);
    if (late.some(([, { sentMs }]) => sentMs > this.#lastResponseMs)) this.#finish(noResponse);
    for (const [sequence, { onOutcome }] of late)
      if (this.#waiting.delete(sequence)) onOutcome(unknown(noResponse));
    if (late.length > 0) this.#wakeAll();
  }

  #finish(reason: string): void {
    if (this.#broken !== undefined) return;
    this.#broken = reason;
    this.#closing.abort();
    clearInterval(this.#sweepTimer);
    this.#stream.cancel();
    this.#client.close();
    const waiting = [...this.#waiting.values()];
    this.#waiting.clear();
    for (const { onOutcome } of waiting) onOutcome(unknown(reason));
    this.#wakeAll();
  }

  #wakeAll(): void {
    if (this.#wake.length === 0) return;
    const wake = this.#wake;
    this.#wake = [];
    for (const resolve of wake) resolve();
  }
}

function writeRequest(stream: ClientStream, parts: readonly Buffer[]): boolean {
  return stream instanceof LaneStream ? stream.writeParts(parts) : stream.write(Buffer.concat(parts));
}

/** Returns the error for a stream that failed to open: the server's error code if it sent one, and otherwise UNREACHABLE. */
function refusalOf(address: string, cause: ServiceError): FlotillaError {
  const code = errorCodeOf(cause) ?? (cause.code === status.UNIMPLEMENTED ? 'UNSUPPORTED' : undefined);
  return code === undefined
    ? new FlotillaError('UNREACHABLE', `${address} does not respond`, { cause })
    : new FlotillaError(code, cause.details, { cause });
}
