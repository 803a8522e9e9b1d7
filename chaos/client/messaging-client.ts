import { type Client, type Metadata, type ServiceError } from '@grpc/grpc-js';
import { openClient } from '../../src/net/channel.ts';
import { plainDialer, type Dialer } from '../../src/net/dialer.ts';
import { identity } from '../../src/proto/frame.ts';
import {
  decodeAckResponse,
  decodeReceiveFrame,
  decodeSendResponse,
  decodeStatusOnly,
  type AckResponse,
  type ReceivedStatus,
  type ReceivedMessage,
  type SendResponse,
} from './responses.ts';

const service = '/apache.rocketmq.v2.MessagingService';

/** The outcome of a call: the service's response or a transport error. */
export type CallEnd<T> = { readonly response: T } | { readonly error: ServiceError };

export interface ReceiveResponse {
  readonly status: ReceivedStatus;
  readonly messages: readonly ReceivedMessage[];
}

/**
 * A low-level client for one broker's client port. It sends encoded requests and decodes the responses, without retries or
 * routing.
 */
export class MessagingClient implements Disposable {
  readonly address: string;
  readonly #client: Client;
  readonly #clientId: string;
  readonly #dialer: Dialer;

  /**
   * @param clientId identifies the client's session in the cluster
   * @param certifiedHost the host name that the server's certificate must have. @default the host in `address`
   */
  constructor(address: string, clientId: string, dialer: Dialer = plainDialer, certifiedHost?: string) {
    this.address = address;
    this.#client = openClient(address, dialer.credentials, {
      // Reconnect quickly after a broker restarts.
      'grpc.initial_reconnect_backoff_ms': 50,
      'grpc.max_reconnect_backoff_ms': 200,
      'grpc.enable_retries': 0,
      ...(certifiedHost === undefined ? {} : { 'grpc.ssl_target_name_override': certifiedHost }),
    });
    this.#clientId = clientId;
    this.#dialer = dialer;
  }

  async send(request: Buffer, timeoutMs: number): Promise<CallEnd<SendResponse>> {
    return this.#unary('SendMessage', { request, timeoutMs, decode: decodeSendResponse });
  }

  async ack(request: Buffer, timeoutMs: number): Promise<CallEnd<AckResponse>> {
    return this.#unary('AckMessage', { request, timeoutMs, decode: decodeAckResponse });
  }

  /** Gives a message back, see `returnRequest`. */
  async giveBack(request: Buffer, timeoutMs: number): Promise<CallEnd<ReceivedStatus>> {
    return this.#unary('ChangeInvisibleDuration', { request, timeoutMs, decode: decodeStatusOnly });
  }

  async recall(request: Buffer, timeoutMs: number): Promise<CallEnd<ReceivedStatus>> {
    return this.#unary('RecallMessage', { request, timeoutMs, decode: decodeStatusOnly });
  }

  async endTransaction(request: Buffer, timeoutMs: number): Promise<CallEnd<ReceivedStatus>> {
    return this.#unary('EndTransaction', { request, timeoutMs, decode: decodeStatusOnly });
  }

  /** Sends `NotifyClientTermination`. */
  async notifyTermination(): Promise<CallEnd<ReceivedStatus>> {
    const request = Buffer.alloc(0);
    return this.#unary('NotifyClientTermination', { request, timeoutMs: 1_000, decode: decodeStatusOnly });
  }

  receive(request: Buffer, timeoutMs: number): Promise<CallEnd<ReceiveResponse>> {
    return new Promise((resolve) => {
      const deadline = Date.now() + timeoutMs;
      const call = this.#client.makeServerStreamRequest(
        `${service}/ReceiveMessage`,
        identity,
        decodeReceiveFrame,
        request,
        this.#metadata(),
        { deadline },
      );
      let status: ReceivedStatus = { code: 0, message: 'no status frame' };
      const messages: ReceivedMessage[] = [];
      call.on('data', (frame: ReturnType<typeof decodeReceiveFrame>) => {
        if (frame.status !== undefined) ({ status } = frame);
        if (frame.message !== undefined) messages.push(frame.message);
      });
      call.on('error', (error: ServiceError) => {
        resolve({ error });
      });
      call.on('end', () => {
        resolve({ response: { status, messages } });
      });
    });
  }

  [Symbol.dispose](): void {
    this.#client.close();
  }

  #metadata(): Metadata {
    const metadata = this.#dialer.metadata();
    metadata.set('x-mq-client-id', this.#clientId);
    metadata.set('x-mq-language', 'HTTP');
    metadata.set('x-mq-client-version', '1.0.0');
    metadata.set('x-mq-protocol', 'v2');
    return metadata;
  }

  #unary<T>(
    method: string,
    call: { request: Buffer; timeoutMs: number; decode: (bytes: Buffer) => T },
  ): Promise<CallEnd<T>> {
    return new Promise((resolve) => {
      this.#client.makeUnaryRequest(
        `${service}/${method}`,
        identity,
        call.decode,
        call.request,
        this.#metadata(),
        { deadline: Date.now() + call.timeoutMs },
        (error, response) => {
          if (error !== null) resolve({ error });
          else if (response === undefined)
            throw new Error('a call ended with neither an error nor a response');
          else resolve({ response });
        },
      );
    });
  }
}
