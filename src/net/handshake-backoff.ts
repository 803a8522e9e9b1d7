import type { SecureContext } from 'node:tls';
import type { ChannelCredentials } from '@grpc/grpc-js';
import { TlsCredentials } from './tls-credentials.ts';

/** The pause after the second failure. The first one causes none, because a server that stops also interrupts handshakes. */
const firstPauseMs = 250;
const longestPauseMs = 8000;

/**
 * Pauses the connection attempts to a server after failed TLS handshakes. Unlike a refused connection, each of them costs both sides
 * milliseconds of CPU time, and the cause, such as an expired certificate, lasts. A renewal of this process's certificates ends the pause.
 */
export class HandshakeBackoff {
  readonly #credentials: TlsCredentials | undefined;
  #context: SecureContext | undefined;
  #failures = 0;
  #untilMs = 0;

  constructor(credentials: ChannelCredentials) {
    if (credentials instanceof TlsCredentials) this.#credentials = credentials;
  }

  /** @param cause the text from `failureCause` */
  failed(cause: string, nowMs: number): void {
    if (!cause.includes('TLS handshake')) return this.reset();
    if (this.#context !== this.#credentials?.context) this.reset();
    this.#context = this.#credentials?.context;
    this.#failures += 1;
    if (this.#failures > 1)
      this.#untilMs = nowMs + Math.min(longestPauseMs, firstPauseMs * 2 ** (this.#failures - 2));
  }

  reset(): void {
    this.#failures = this.#untilMs = 0;
  }

  isPaused(nowMs: number): boolean {
    return nowMs < this.#untilMs && this.#context === this.#credentials?.context;
  }
}
