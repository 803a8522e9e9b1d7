import { Metadata, status, type UntypedHandleCall } from '@grpc/grpc-js';
import type { RpcTimes } from '../../metrics/rpc-times.ts';
import { errorCodeOf } from '../../proto/error-trailer.ts';
import type { Respond, UnaryHandler } from '../../net/direct-server.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { FrontService } from './grpc-front.ts';

type Handler = UnaryHandler<unknown, unknown>;

/**
 * Wraps a service to record the result and duration of its unary calls. Streams are not timed, because the client decides how
 * long they last.
 */
export function timedCalls(clock: Clock, service: FrontService, times: RpcTimes): FrontService {
  const implementation = { ...service.implementation };
  const unary = { ...service.unary };
  for (const [name, { path, requestStream, responseStream }] of Object.entries(service.definition)) {
    const handle = implementation[name];
    if (requestStream || responseStream || service.untimed?.includes(name) === true || !isUnary(handle))
      continue;
    const timed = timedCall(clock, service, handle, times.of(path.slice(path.lastIndexOf('.') + 1)));
    implementation[name] = timed;
    if (unary[name] !== undefined) unary[name] = timed;
  }
  return { ...service, implementation, unary, drain: () => service.drain?.() };
}

/**
 * Narrows a gRPC handler's type to a unary handler. This function checks only that the handler exists, so the caller must ensure
 * that the method does not stream.
 */
function isUnary(handle: UntypedHandleCall | undefined): handle is Handler {
  return handle !== undefined;
}

function timedCall(
  clock: Clock,
  service: FrontService,
  handle: Handler,
  add: ReturnType<RpcTimes['of']>,
): Handler {
  return (call, respond) => {
    const startedMs = clock.monotonicMs();
    handle(call, (failure, response) => {
      add(
        failure === null ? (service.codeOf?.(response) ?? 'OK') : codeOf(failure),
        clock.monotonicMs() - startedMs,
      );
      respond(failure, response);
    });
  };
}

/**
 * Returns the metric label for a failed call: the Flotilla error code if the failure has one, and otherwise the name of the gRPC
 * status.
 */
function codeOf(failure: NonNullable<Parameters<Respond<unknown>>[0]>): string {
  const metadata = 'metadata' in failure ? failure.metadata : undefined;
  const own = metadata instanceof Metadata ? errorCodeOf({ metadata }) : undefined;
  return own ?? status[failure.code];
}
