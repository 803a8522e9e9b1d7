import { unpin } from '../../../bytes/slabs.ts';
import type { Refusal } from '../../../errors/outcome.ts';
import type { CallOutbox, ServerStream } from '../../../net/streams.ts';
import { encodeConsumeResponse, type ConsumeResponse } from '../../../proto/consume/responses.ts';
import type { UnreadBytes } from '../../../gateway/api.ts';
import { outboxOfCall, withPrefix } from '../../../net/message-parts.ts';
import { serverError } from '../server-error.ts';

/**
 * The maximum total size of the responses that one stream buffers for a client that is not reading. At this limit, the server
 * stops leasing messages for the stream.
 */
const waitingBytesMax = 4 * 1024 * 1024;

interface Waiting {
  /** Called if the stream ends before the response has been written. */
  readonly lost: () => void;
  /** Subtracts the response's size from the connection's total of unread bytes. Called once the response has left the buffer. */
  readonly release: () => void;
}

/**
 * Writes the responses of one consume stream, and tracks the responses that are still buffered because the client has not read
 * them.
 */
export class ResponseQueue {
  readonly #call: ServerStream;
  /** Undefined if grpc-js does not expose the call's HTTP/2 stream. */
  readonly #outbox: CallOutbox | undefined;
  readonly #onDrain: () => void;
  readonly #unread: UnreadBytes;
  /** The responses that are still buffered in this process. */
  readonly #waiting = new Set<Waiting>();
  #bytes = 0;
  #isSilent = false;
  #ended = false;

  /** @param onDrain called when a response has been written, which frees buffer space */
  constructor(call: ServerStream, unread: UnreadBytes, onDrain: () => void) {
    this.#outbox = outboxOfCall(call);
    this.#call = call;
    this.#unread = unread;
    this.#onDrain = onDrain;
  }

  get isFull(): boolean {
    return this.#bytes >= waitingBytesMax;
  }

  /** Queues a response, and takes over the pins of its packs (S71). Calls `lost` if the stream ends before the response has been written. */
  send(response: ConsumeResponse, lost: () => void = () => undefined): void {
    if (this.#ended) {
      lost();
      return;
    }
    this.#isSilent = false;
    const { parts, bytes } = encodeConsumeResponse(response);
    // `lost` reads the packs, so they stay pinned until it can no longer be called.
    const packs = response.deliveries.flatMap(({ pack }) => pack ?? []);
    const waiting = { lost, release: this.#unread.add(this.#call.getPeer(), bytes) };
    this.#waiting.add(waiting);
    this.#bytes += bytes;
    this.#write(parts, () => {
      // This callback may never run if the connection breaks.
      if (!this.#waiting.delete(waiting)) return;
      waiting.release();
      for (const pack of packs) unpin(pack);
      this.#bytes -= bytes;
      this.#onDrain();
    });
  }

  /**
   * Sends an empty frame as a keepalive if the stream has been idle since this method last ran. The consume session must call
   * this method periodically.
   */
  sendKeepalive(): void {
    if (this.#isSilent && this.#waiting.size === 0 && !this.#ended) this.#write([]);
    this.#isSilent = true;
  }

  /** Ends the stream after the responses that are already queued. If `failure` is set, the stream ends with that error. */
  end(failure?: Refusal): void {
    if (this.#ended) return;
    this.#ended = true;
    const end = (): void =>
      void (failure === undefined ? this.#call.end() : this.#call.emit('error', serverError(failure)));
    if (this.#outbox === undefined) end();
    else this.#outbox.finish(end);
  }

  #write(parts: readonly Buffer[], onWritten?: () => void): void {
    if (this.#outbox === undefined) return void this.#call.write(Buffer.concat(parts), onWritten);
    this.#outbox.add(withPrefix(parts), onWritten);
    this.#outbox.flush();
  }

  /** Cleans up after the call has ended for any reason. Returns whether all responses had been written. */
  close(): boolean {
    const isEmpty = this.#waiting.size === 0;
    this.#ended = true;
    for (const { lost, release } of this.#waiting) {
      release();
      lost();
    }
    this.#waiting.clear();
    return isEmpty;
  }
}
