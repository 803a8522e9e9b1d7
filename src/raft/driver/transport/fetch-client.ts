import { type ChannelCredentials, type Client, Metadata, type ServiceError, status } from '@grpc/grpc-js';
import { errorCodes, type ErrorCode } from '../../../errors/codes.ts';
import { FlotillaError, toError } from '../../../errors/flotilla-error.ts';
import { openClient } from '../../../net/channel.ts';
import { decodeFrame, encodeFrame, identity } from '../../../proto/frame.ts';
import type { NodeId } from '../../core/types.ts';
import { encodeFetch } from './fetch-wire.ts';
import { linkMetadata, raftPath, type TransportIdentity } from './link.ts';
import { fetchBytesMax, type FetchRequest } from './transport.ts';

/** The name of the gRPC trailer in which a broker returns the Flotilla error code when it refuses a peer's fetch request. */
export const fetchCodeTrailer = 'flotilla-code';
const defaultTimeoutMs = 10_000;
const partBytesMin = 64 << 10;
/** A whole response must fit into the unused half of the window, or each fetch takes a second round trip. */
const fetchOptions = { 'grpc.enable_retries': 0, 'grpc-node.flow_control_window': 4 * fetchBytesMax };

export interface FetchTarget {
  readonly self: TransportIdentity;
  readonly peer: NodeId;
  /** Returns the peer's current host:port. */
  readonly address: () => string;
  readonly credentials: ChannelCredentials;
  /** The timeout of one fetch. @default 10 s */
  readonly timeoutMs?: number;
}

/**
 * Downloads log or snapshot bytes from one peer. The client uses its own connection, so that a download never delays heartbeats.
 * On a slow link, it reduces the request size until responses arrive in time.
 */
export class FetchClient {
  readonly #target: FetchTarget;
  readonly #timeoutMs: number;
  #client: Client | undefined;
  #partBytes = Infinity;
  #address = '';

  constructor(target: FetchTarget) {
    this.#target = target;
    this.#timeoutMs = target.timeoutMs ?? defaultTimeoutMs;
  }

  async fetch(request: FetchRequest, signal: AbortSignal): Promise<Buffer> {
    const bytes = Math.min(request.bytes, this.#partBytes);
    const startedMs = performance.now();
    try {
      const response = decodeFrame(
        await this.#call(encodeFrame([encodeFetch({ ...request, bytes })]), signal),
      );
      if (response.length <= Math.min(bytes, fetchBytesMax)) return response;
    } catch (error) {
      throw signal.aborted ? new FlotillaError('CLOSED', 'the fetch was canceled') : this.#failure(error);
    } finally {
      this.#adapt(performance.now() - startedMs);
    }
    throw new FlotillaError('INTERNAL', `${this.#target.peer} returned more bytes than the fetch requested`);
  }

  close(): void {
    this.#client?.close();
    this.#client = undefined;
  }

  #adapt(tookMs: number): void {
    if (tookMs < this.#timeoutMs / 4) this.#partBytes *= 2;
    else this.#partBytes = Math.max(partBytesMin, Math.min(fetchBytesMax, this.#partBytes) / 2);
  }

  #call(request: Buffer, signal: AbortSignal): Promise<Buffer> {
    const { self, peer, credentials } = this.#target;
    const address = this.#target.address();
    if (address !== this.#address) this.close();
    this.#address = address;
    this.#client ??= openClient(address, credentials, fetchOptions);
    const metadata = linkMetadata(self, peer);
    const options = { deadline: Date.now() + this.#timeoutMs };
    const client = this.#client;
    return new Promise((resolve, reject) => {
      const done = (error: ServiceError | null, response?: Buffer): void => {
        signal.removeEventListener('abort', cancel);
        if (response === undefined) reject(error ?? new Error('no response'));
        else resolve(response);
      };
      const call = client.makeUnaryRequest(
        raftPath('Fetch'),
        identity,
        identity,
        request,
        metadata,
        options,
        done,
      );
      const cancel = (): void => call.cancel();
      signal.addEventListener('abort', cancel);
      if (signal.aborted) cancel();
    });
  }

  #failure(error: unknown): FlotillaError {
    const { peer } = this.#target;
    const failure = toError(error);
    const code = refusalCode(failure);
    // Close the channel so that the next fetch opens a new one. A failed channel may stay in backoff after the peer is back. gRPC
    // also caches headers across calls, so one corrupted header would make all later calls fail.
    this.close();
    return new FlotillaError(code ?? 'UNREACHABLE', `fetch from ${peer}: ${detailsOf(failure)}`, {
      cause: error,
    });
  }
}

function isServiceError(error: Error): error is ServiceError {
  return 'metadata' in error && error.metadata instanceof Metadata;
}

function detailsOf(error: Error): string {
  return isServiceError(error) ? error.details : error.message;
}

function isErrorCode(code: unknown): code is ErrorCode {
  return typeof code === 'string' && code in errorCodes;
}

/** Returns the error code with which the peer refused a fetch, or undefined if the peer was unreachable or sent no code. */
function refusalCode(error: Error): ErrorCode | undefined {
  if (!isServiceError(error) || error.code === status.UNAVAILABLE) return undefined;
  const [code] = error.metadata.get(fetchCodeTrailer);
  return isErrorCode(code) ? code : undefined;
}
