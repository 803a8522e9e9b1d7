import { Metadata, status } from '@grpc/grpc-js';

import { pin, unpin } from '../../../bytes/slabs.ts';
import { done, mapDone, refused, type Outcome } from '../../../errors/outcome.ts';
import { isSharedInOrder } from '../../../model/topics.ts';
import { receiveInSlabs } from '../../../net/slab-decoder.ts';
import type { ServerStream } from '../../../net/streams.ts';
import { advertiseBrokers } from '../../../proto/broker-addresses.ts';
import { DecodeError } from '../../../bytes/bytes.ts';
import { checkIdsHeader } from '../../../proto/check-ids.ts';
import { advertiseFormats } from '../../../proto/format-headers.ts';
import { messageType } from '../../../model/message/fields.ts';
import { nativeIdentity } from '../../grpc/client-identity.ts';
import { headersOf } from '../../grpc/headers.ts';
import {
  messageHandles,
  storeHostOf,
  topicInView,
  type Caller,
  type CallLimits,
  type PreparedMessages,
  type TrackedClient,
} from '../../../gateway/api.ts';
import { TransitDelay } from '../../transit-delay.ts';
import {
  encodeProduceResponse,
  readProduceHeader,
  type Places,
  type ProduceResult,
  type ProduceHeader,
} from '../../../proto/produce-wire.ts';
import { serverError } from '../server-error.ts';
import { disableReadAhead } from '../../grpc/request-buffers.ts';

/** Counters summed over all produce streams of this server. */
export interface ProduceStats {
  streams: number;
  frames: number;
  malformed: number;
}

/**
 * The limits on the unfinished sends of one produce stream. When either limit is reached, the server stops reading the stream
 * until some sends have completed.
 */
export interface ProduceLimits {
  /** The maximum number of request frames that await a response. @default 512 */
  readonly frames: number;
  /** The maximum total size of the request frames that await a response. @default 32 MiB */
  readonly bytes: number;
}

interface SessionDeps {
  readonly caller: Caller;
  readonly limits: ProduceLimits;
  readonly stats: ProduceStats;
  readonly onInternalError: (error: unknown) => void;
}

type FrameResult = Omit<ProduceResult, 'sequence'>;

const defaultTimeoutMs = 10_000;
const timeoutMaxMs = 60_000;

/**
 * Serves one `flotilla.v1.Produce` stream. Each frame from the client is one send request. The session stops reading the stream
 * while too many sends are in flight.
 */
export class ProduceSession {
  readonly #call: ServerStream;
  readonly #deps: SessionDeps;
  readonly #closed = new AbortController();
  readonly #transit = new TransitDelay();
  readonly #namespace: string;
  readonly #checksIds: boolean;
  /** The id from the client's headers, or the client's network address if it sent no id. */
  readonly #clientId: string;
  readonly #client: TrackedClient;
  #frames = 0;
  #bytes = 0;
  /** Whether the client has stopped reading its responses. */
  #blocked = false;
  #paused = false;
  #halfClosed = false;

  constructor(call: ServerStream, deps: SessionDeps) {
    this.#call = call;
    this.#deps = deps;
    const headers = headersOf(call.metadata);
    this.#namespace = headers.header('x-mq-namespace');
    this.#checksIds = headers.header(checkIdsHeader) === '1';
    this.#clientId = headers.header('x-mq-client-id') || call.getPeer();
    this.#client = deps.caller.track(nativeIdentity({ ...headers, connection: call.getPeer() }));
  }

  start(): void {
    const call = this.#call;
    this.#deps.stats.streams += 1;
    disableReadAhead(call);
    receiveInSlabs(call, (frame) => this.#onFrame(frame));
    call.on('drain', () => {
      this.#blocked = false;
      this.#regulate();
    });
    call.on('end', () => {
      this.#halfClosed = true;
      this.#endWhenIdle();
    });
    for (const event of ['cancelled', 'error', 'close']) call.on(event, () => this.#closed.abort());
    this.#closed.signal.addEventListener('abort', () => this.#client.close());
    const unwatch = this.#deps.caller.onRevoked((reason) => call.emit('error', serverError(reason)));
    this.#closed.signal.addEventListener('abort', unwatch);
    // Send the response headers at once, because the client waits for them before it sends its first request.
    const headers = new Metadata();
    advertiseFormats(headers);
    advertiseBrokers(headers, this.#deps.caller.view);
    call.sendMetadata(headers);
  }

  #onFrame(frame: Buffer): void {
    if (this.#closed.signal.aborted) return;
    let header: ProduceHeader;
    try {
      header = readProduceHeader(frame);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#deps.stats.malformed += 1;
      this.#closed.abort();
      this.#call.emit('error', { code: status.INVALID_ARGUMENT, details: error.message });
      return;
    }
    this.#deps.stats.frames += 1;
    this.#deps.caller.clients.markBusy(this.#clientId);
    const limits = this.#limitsOf(header);
    if (limits === undefined) return;
    this.#frames += 1;
    this.#bytes += frame.length;
    this.#regulate();
    this.#serve(frame, header, limits).catch((error: unknown) => this.#fail(error));
  }

  async #serve(frame: Buffer, header: ProduceHeader, limits: CallLimits): Promise<void> {
    pin(frame);
    const { outcome, owners }: FrameResult =
      header.pack === undefined
        ? await this.#storeMessages(frame, header.isNonAtomic === true, limits)
        : { outcome: await this.#storePack(header.pack, limits) };
    if (outcome.kind === 'done') unpin(frame);
    this.#frames -= 1;
    this.#bytes -= frame.length;
    if (this.#closed.signal.aborted) return;
    this.#blocked = !this.#call.write(encodeProduceResponse(header.sequence, outcome, owners));
    this.#regulate();
    this.#endWhenIdle();
  }

  /** Fails the whole stream after an unexpected error in a send, because it is then unknown whether the messages were stored. */
  #fail(error: unknown): void {
    this.#deps.onInternalError(error);
    if (this.#closed.signal.aborted) return;
    this.#closed.abort();
    this.#call.emit('error', { code: status.INTERNAL, details: 'internal error' });
  }

  async #storePack(pack: Buffer, limits: CallLimits): Promise<Outcome<Places>> {
    const prepared = this.#deps.caller.sender.prepareEncoded({ pack }, { allowsEmptyBody: false });
    if (prepared.kind !== 'done') return prepared;
    const stored = await this.#store(prepared.value, false, limits);
    if (stored.kind !== 'done') return stored;
    // Report only the first offset. Even if the pack was stored as single messages, the other offsets follow consecutively.
    const { queueIds, queueOffsets, leader, duplicates } = stored.value;
    const first = { queueIds: queueIds.slice(0, 1), queueOffsets: queueOffsets.slice(0, 1) };
    return done({ leader, duplicates: duplicates?.slice(0, 1), ...first });
  }

  async #storeMessages(frame: Buffer, isNonAtomic: boolean, limits: CallLimits): Promise<FrameResult> {
    const prepared = this.#deps.caller.sender.prepare(frame, this.#namespace);
    if (!prepared.ok) return { outcome: prepared.rejected };
    const isDelayed = prepared.types === 1 << messageType.DELAY;
    // Compute the recall handles before the send, because sending transfers ownership of the records' buffer.
    const recallHandles = isDelayed ? messageHandles(prepared.records) : undefined;
    const outcome = mapDone(await this.#store(prepared, isNonAtomic, limits), (places) => ({
      recallHandles,
      ...places,
    }));
    const topic =
      prepared.types === 1 << messageType.FIFO
        ? topicInView(this.#deps.caller.view, prepared.topic)
        : undefined;
    return {
      outcome,
      owners: topic !== undefined && isSharedInOrder(topic) ? topic.placement?.owners : undefined,
    };
  }

  async #store(
    prepared: PreparedMessages,
    isNonAtomic: boolean,
    limits: CallLimits,
  ): Promise<Outcome<Places>> {
    const { caller } = this.#deps;
    // CLOSED makes the client retry on a new stream, which it may open with renewed credentials.
    if (caller.revocation !== undefined) return refused('CLOSED', caller.revocation.message);
    const drained = caller.clients.streamRefusal(this.#clientId);
    if (drained !== undefined) return drained;
    const { topic, types } = prepared;
    this.#client.produces(topic);
    // Refuse transactional messages, because a Produce response has no field in which to return their transaction ids.
    if (types === 1 << messageType.TRANSACTION)
      return (
        caller.authorize('pub', 'topic', topic) ??
        refused('INVALID_ARGUMENT', 'transactional messages must be sent with SendMessage')
      );
    const stored = await caller.sender.send(prepared, limits, { checksIds: this.#checksIds, isNonAtomic });
    return mapDone(stored, (places) => {
      // Clients route later sends to the leader that the response names. If the topic spans several broker groups, name the
      // leader that stored the first message.
      const leader = storeHostOf(caller.view, topic, places.queueIds[0]);
      return leader === '' ? places : { leader, ...places };
    });
  }

  /**
   * Returns undefined if the request spent longer in transit than its own timeout. The session drops such a request, because the client
   * has already retried it. The broker group may have forgotten the retry by now, and would then store the messages twice.
   */
  #limitsOf({
    timeoutMs,
    sentMs = 0,
    retryMs = 0,
    isFirstAttempt = false,
  }: ProduceHeader): CallLimits | undefined {
    const nowMs = this.#deps.caller.clock.monotonicMs();
    const transitMs = sentMs > 0 ? this.#transit.measure(sentMs, nowMs) : 0;
    const waitMs = timeoutMs || defaultTimeoutMs;
    if (transitMs > waitMs) return undefined;
    return {
      deadlineMs: nowMs + Math.min(waitMs, timeoutMaxMs),
      patientUntilMs: nowMs + Math.min(Math.max(waitMs, retryMs) - transitMs, timeoutMaxMs),
      signal: this.#closed.signal,
      isFirstAttempt,
    };
  }

  #regulate(): void {
    const { frames, bytes } = this.#deps.limits;
    const pause = this.#blocked || this.#frames >= frames || this.#bytes >= bytes;
    if (pause === this.#paused) return;
    this.#paused = pause;
    if (pause) this.#call.pause();
    else this.#call.resume();
  }

  #endWhenIdle(): void {
    if (this.#halfClosed && this.#frames === 0) this.#call.end();
  }
}
