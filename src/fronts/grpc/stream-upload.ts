import { constants, type ServerHttp2Stream } from 'node:http2';
import { status } from '@grpc/grpc-js';
import type { Refusal } from '../../errors/outcome.ts';
import { channelOptions } from '../../net/channel.ts';
import { prefixBytes } from '../../net/joined-messages.ts';
import { smallBytes } from '../../net/memory/budget.ts';
import { Upload, uploads, type UploadSource } from '../../net/memory/uploads.ts';
import { errorCodeTrailer } from '../../proto/error-trailer.ts';

/** This limit exceeds the largest legal request, so that an oversized request gets a status code instead of a transport error. */
export const requestBytesMax: number = 32 * 1024 * 1024;

/**
 * Counts a gRPC call's unfinished request against the memory budget. It must be called after the stream's reader, which buffers
 * the request, has been attached.
 */
export function limitUpload(stream: ServerHttp2Stream, hasManyRequests: boolean): void {
  const source = new StreamUpload(stream, hasManyRequests);
  stream.on('data', (chunk: Buffer) => source.receive(chunk));
}

/** Follows the message boundaries of an HTTP/2 stream. Pausing the stream does not affect the connection's other calls. */
class StreamUpload implements UploadSource {
  readonly readAheadBytes = channelOptions['grpc-node.flow_control_window'];
  readonly #stream: ServerHttp2Stream;
  readonly #hasManyRequests: boolean;
  #upload: Upload | undefined;
  /** The received bytes of the current message including its prefix, and the length in that prefix. */
  #bufferedBytes = 0;
  #length = 0;

  constructor(stream: ServerHttp2Stream, hasManyRequests: boolean) {
    this.#stream = stream;
    this.#hasManyRequests = hasManyRequests;
  }

  receive(chunk: Buffer): void {
    const stream = this.#stream;
    this.#scan(chunk);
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

  refuse({ code, message }: Refusal): void {
    const stream = this.#stream;
    // The rest of the request may already be buffered, and the reader must not execute a refused request.
    stream.removeAllListeners('data').removeAllListeners('end').resume();
    if (stream.closed || stream.destroyed) return;
    // A call that has started can have requests in flight, whose outcome is unknown. It is reset without an error code.
    const hasStarted = stream.headersSent || this.#hasManyRequests;
    if (!hasStarted) {
      const trailers = {
        'grpc-status': status.RESOURCE_EXHAUSTED,
        'grpc-message': encodeURI(`${code}: ${message}`),
        [errorCodeTrailer]: code,
      };
      stream.respond({ 'content-type': 'application/grpc+proto', ...trailers }, { endStream: true });
    }
    // An immediate reset would overtake the status.
    setImmediate(() =>
      stream.close(hasStarted ? constants.NGHTTP2_ENHANCE_YOUR_CALM : constants.NGHTTP2_NO_ERROR),
    );
  }

  /** The reader buffers up to the maximum size, even if a call's only request is longer than its prefix says. */
  get #size(): number {
    const size = prefixBytes + this.#length;
    return size < this.#bufferedBytes ? requestBytesMax : Math.min(size, requestBytesMax);
  }

  #open(): Upload {
    const upload = new Upload(this);
    const close = (): void => uploads.close(upload);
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
