import { status } from '@grpc/grpc-js';
import type { ErrorCode } from '../errors/codes.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import { statusText } from '../proto/status-text.ts';

/** The methods that the NameServer needs from a gRPC server stream, whether it is a registration stream or a watch stream. */
export interface ServerStream {
  on(event: 'end' | 'cancelled' | 'error' | 'close', listener: () => void): unknown;
  emit(event: 'error', error: Error): boolean;
}

const statusOf: Partial<Record<ErrorCode, status>> = {
  INVALID_ARGUMENT: status.INVALID_ARGUMENT,
  OVERLOADED: status.RESOURCE_EXHAUSTED,
  NO_LEADER: status.UNAVAILABLE,
  UNAUTHORIZED: status.UNAUTHENTICATED,
  FORBIDDEN: status.PERMISSION_DENIED,
};

/** Calls `gone` once when the stream closes for any reason: the peer ends or cancels it, it breaks, or the server fails it. */
export function onGone(call: ServerStream, gone: () => void): void {
  let isNotified = false;
  const notify = (): void => {
    if (isNotified) return;
    isNotified = true;
    gone();
  };
  for (const event of ['end', 'cancelled', 'error', 'close'] as const) call.on(event, notify);
}

/** Ends a stream with the gRPC status for the error. grpc-js reads the status from the `error` event. */
export function failStream(call: ServerStream, error: unknown): void {
  const known = error instanceof FlotillaError ? error : undefined;
  const code = (known === undefined ? undefined : statusOf[known.code]) ?? status.INTERNAL;
  call.emit('error', Object.assign(new Error(statusText(known?.message ?? 'internal error')), { code }));
}
