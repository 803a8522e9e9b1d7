import type { ServerInterceptingCall, ServerInterceptor } from '@grpc/grpc-js';

function isTimer(value: unknown): value is NodeJS.Timeout {
  return typeof value === 'object' && value !== null && 'refresh' in value;
}

/**
 * Disables the server's deadline timer on bidirectional streams, so that only clients enforce those deadlines. The Java client
 * needs this workaround, because it sets a 60-year deadline on its Telemetry stream. That timeout overflows the 32 bits in which
 * grpc-js stores it, so the server would end the stream immediately.
 */
export const ignoreStreamDeadlines: ServerInterceptor = ({ requestStream, responseStream }, call) => {
  if (requestStream && responseStream && 'deadlineTimer' in call && isTimer(call.deadlineTimer))
    clearTimeout(call.deadlineTimer);
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- a wrapper that does nothing would cost every call
  return call as ServerInterceptingCall;
};
