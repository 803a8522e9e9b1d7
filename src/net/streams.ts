// The parts of a bidirectional call that both transports provide: gRPC and lanes.
import { EventEmitter } from 'node:events';
import type { Metadata } from '@grpc/grpc-js';
import type { Outbox } from './memory/outbox.ts';

interface Stream extends Pick<EventEmitter, 'emit'> {
  on(...args: Parameters<EventEmitter['on']>): unknown;
  once(...args: Parameters<EventEmitter['on']>): unknown;
  off(...args: Parameters<EventEmitter['on']>): unknown;
  /** Returns false if the caller should wait for `drain`. */
  write(message: Buffer, onWritten?: () => void): boolean;
  end(): unknown;
}

/** Emits `metadata`, `data` and `drain`. At its end, it emits `end` or `error`, and `status`. */
export interface ClientStream extends Stream {
  cancel(): void;
}

/**
 * Emits `data`, `drain` and `end`, and `cancelled` when the call is over for any reason. A handler fails the call by emitting `error`
 * with a gRPC status.
 */
export interface ServerStream extends Stream {
  readonly metadata: Metadata;
  getPeer(): string;
  sendMetadata(headers: Metadata): void;
  pause(): unknown;
  resume(): unknown;
}

export type CallOutbox = Pick<Outbox, 'add' | 'flush' | 'finish' | 'bytes'>;

/** Either end of a call on a lane. */
export abstract class LaneStream extends EventEmitter {
  abstract readonly output: { readonly outbox: CallOutbox };

  /** Writes one message without copying its parts. */
  abstract writeParts(parts: readonly Buffer[], onWritten?: () => void): boolean;

  write(message: Buffer, onWritten?: () => void): boolean {
    return this.writeParts([message], onWritten);
  }
}
