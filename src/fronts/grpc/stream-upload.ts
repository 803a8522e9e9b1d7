import { constants, type Http2Session, type ServerHttp2Stream } from 'node:http2';
import type { Refusal } from '../../errors/outcome.ts';
import { channelOptions } from '../../net/channel.ts';
import { prefixBytes } from '../../net/joined-messages.ts';
import { smallBytes } from '../../net/memory/budget.ts';
import { Upload, uploads, type UploadSource } from '../../net/memory/uploads.ts';
import { failEarly, respondEarly } from './early-response.ts';

/** This limit exceeds the largest legal request, so that an oversized request gets a status code instead of a transport error. */
export const requestBytesMax: number = 32 * 1024 * 1024;

/** The first bytes of a send request, which are enough for its topic and namespace. */
const headBytes = 512;

/** A unary method that sends messages and reports failures in its response. */
export interface SendMethod {
  readonly path: string;
  /** The other methods that every producer calls, and retries by itself. The throttle may refuse them along with the sends. */
  readonly producerPaths: ReadonlySet<string>;
  /** Returns a key for the topic of the request that starts with these bytes, if they contain it. */
  topicOf(head: Buffer): string | undefined;
  encodeRefusal(refusal: Refusal): Buffer;
}

const uploadsBySession = new WeakMap<Http2Session, Set<Upload>>();

/**
 * Counts a gRPC call's unfinished request against the memory budget. It must be called after the stream's reader, which buffers
 * the request, has been attached.
 */
export function limitUpload(stream: ServerHttp2Stream, hasManyRequests: boolean, send?: SendMethod): void {
  const source = new StreamUpload(stream, hasManyRequests, send);
  stream.on('data', (chunk: Buffer) => source.receive(chunk));
}

/** Follows the message boundaries of an HTTP/2 stream. Pausing the stream does not affect the connection's other calls. */
class StreamUpload implements UploadSource {
  readonly readAheadBytes = channelOptions['grpc-node.flow_control_window'];
  topic: string | undefined;
  readonly #stream: ServerHttp2Stream;
  readonly #hasManyRequests: boolean;
  readonly #send: SendMethod | undefined;
  #head: Buffer | undefined;
  #upload: Upload | undefined;
  #sessionUploads: Set<Upload> | undefined;
  /** The received bytes of the current message including its prefix, and the length in that prefix. */
  #bufferedBytes = 0;
  #length = 0;

  constructor(stream: ServerHttp2Stream, hasManyRequests: boolean, send: SendMethod | undefined) {
    this.#stream = stream;
    this.#hasManyRequests = hasManyRequests;
    this.#send = send;
  }

  get concurrentUploads(): number {
    return this.#sessionUploads?.size ?? 1;
  }

  receive(chunk: Buffer): void {
    const stream = this.#stream;
    const offset = this.#bufferedBytes;
    this.#scan(chunk);
    if (this.#send !== undefined && this.#length > smallBytes && offset < headBytes)
      chunk.copy((this.#head ??= Buffer.alloc(headBytes)), offset);
    if (this.#upload === undefined && (this.#bufferedBytes <= smallBytes || stream.destroyed)) return;
    const upload = (this.#upload ??= this.#open());
    // The reader discards the input of a call that has ended.
    if (stream.writableEnded) return uploads.close(upload);
    uploads.update(upload, this.#bufferedBytes, this.#size, chunk.length);
    if (upload.isPaused && upload.state !== 'closed') stream.pause();
  }

  proceed(): void {
    this.#stream.resume();
  }

  refuse(refusal: Refusal): void {
    const stream = this.#stream;
    // The rest of the request may already be buffered, and the reader must not execute a refused request.
    stream.removeAllListeners('data').removeAllListeners('end').resume();
    if (stream.closed || stream.destroyed) return;
    // A call that has started can have requests in flight, whose outcome is unknown. It is reset without an error code.
    if (stream.headersSent || this.#hasManyRequests)
      setImmediate(() => stream.close(constants.NGHTTP2_ENHANCE_YOUR_CALM));
    else if (this.#send === undefined) failEarly(stream, refusal);
    else respondEarly(stream, this.#send.encodeRefusal(refusal));
  }

  /** The reader buffers up to the maximum size, even if a call's only request is longer than its prefix says. */
  get #size(): number {
    const size = prefixBytes + this.#length;
    return size < this.#bufferedBytes ? requestBytesMax : Math.min(size, requestBytesMax);
  }

  #open(): Upload {
    const upload = new Upload(this);
    if (this.#head !== undefined) this.topic = this.#send?.topicOf(this.#head.subarray(prefixBytes));
    const { session } = this.#stream;
    if (session !== undefined) {
      this.#sessionUploads = (uploadsBySession.get(session) ?? new Set<Upload>()).add(upload);
      uploadsBySession.set(session, this.#sessionUploads);
    }
    const close = (): void => {
      this.#sessionUploads?.delete(upload);
      uploads.close(upload);
    };
    this.#stream.on('end', close).on('close', close).on('error', close);
    return upload;
  }

  /** A call's only request stays buffered until the client ends the stream. */
  #scan(chunk: Buffer): void {
    for (let at = 0; at < chunk.length;) {
      let count = chunk.length - at;
      if (this.#bufferedBytes < prefixBytes) {
        this.#length = this.#bufferedBytes === 0 ? 0 : this.#length * 256 + chunk.readUInt8(at);
        count = 1;
      } else if (this.#hasManyRequests)
        count = Math.min(count, prefixBytes + this.#length - this.#bufferedBytes);
      at += count;
      this.#bufferedBytes += count;
      if (this.#hasManyRequests && this.#bufferedBytes === prefixBytes + this.#length)
        this.#bufferedBytes = 0;
    }
  }
}
