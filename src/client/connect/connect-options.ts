import type { CallOptions, Hooks } from '../arguments/options.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';
import type { IdentityOptions } from '../wire/credentials/security-options.ts';

export interface ConnectOptions extends CallOptions, IdentityOptions {
  /**
   * The client addresses (`host:port`) of brokers or NameServers.
   * @default the environment variable FLOTILLA_NAMESRV, or 127.0.0.1:9876 if it is not set
   */
  readonly addresses?: string | readonly string[] | undefined;
  /** Whether `connect` waits for the cluster to respond. If false, the client connects on its first call. @default true */
  readonly wait?: boolean | undefined;
  /**
   * The size in bytes of the send buffer, which holds each message until its send succeeds or fails. When the buffer is full,
   * `send` waits and `post` returns false.
   * @default 33554432, which is 32 MiB
   */
  readonly bufferBytes?: number | undefined;
  readonly hooks?: Hooks | undefined;
  /** Enables tracing. Pass `openTelemetry()` from `flotilla/opentelemetry`. @default none */
  readonly telemetry?: Telemetry | undefined;
}
