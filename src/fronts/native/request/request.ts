import type { handleUnaryCall } from '@grpc/grpc-js';
import { mapDone, refused } from '../../../errors/outcome.ts';
import type { Gateway } from '../../../gateway/api.ts';
import { memoryBudget, smallBytes } from '../../../net/memory/budget.ts';
import { respondWithParts } from '../../../net/message-parts.ts';
import { passUndecodable } from '../../../proto/decoding.ts';
import {
  decodeReplyCall,
  decodeRequestCall,
  encodeReplyResponse,
  encodeRequestResponse,
  replyMethod,
  requestMethod,
  type ReplyCall,
  type RequestCall,
} from '../../../proto/request-wire.ts';
import type { FrontService } from '../../grpc/grpc-front.ts';
import { nativeIdentity } from '../../grpc/client-identity.ts';
import { headersOf } from '../../grpc/headers.ts';
import { unaryMethod } from '../unary-method.ts';

/** The longest delay that a Node.js timer supports. */
const timeoutMsMax = 2 ** 31 - 1;
const badTimeout = refused('INVALID_ARGUMENT', `timeout_ms must be 1 to ${timeoutMsMax}`);
const notReading = refused(
  'OVERLOADED',
  'the client has not read earlier responses on this connection; read them before sending more requests',
);
const noMemory = refused(
  'OVERLOADED',
  'too many large requests await a reply; retry later, or raise memory.budgetBytes',
);

/** Serves `flotilla.v1.Requests`. */
export function createRequestService(gateway: Gateway): FrontService {
  const request: handleUnaryCall<RequestCall, Buffer> = (call, callback) => {
    const connection = call.getPeer();
    const serve = unaryMethod(gateway, async (caller, { message, timeoutMs }: RequestCall, limits) => {
      const { unread } = caller.clients;
      if (timeoutMs < 1 || timeoutMs > timeoutMsMax) return badTimeout;
      if (unread.isFull(connection)) return notReading;
      const source = { ...headersOf(call.metadata), connection };
      const client = caller.trackRequest(
        source.header('x-mq-client-id') || connection,
        source,
        nativeIdentity,
      );
      const deadlineMs = Math.min(limits.deadlineMs, gateway.clock.monotonicMs() + timeoutMs);
      // The message and its record stay in memory until the reply arrives.
      const bytes = message.length > smallBytes ? 2 * message.length : 0;
      if (bytes > 0 && !memoryBudget.tryAdd('transactions', bytes)) return noMemory;
      const reply = await caller.classic.requests
        .request(message, { deadlineMs, signal: limits.signal }, (topic) => client.produces(topic))
        .finally(() => memoryBudget.add('transactions', -bytes));
      const outcome = mapDone(reply, encodeRequestResponse);
      // grpc-js emits `cancelled` at the end of every call, even a successful one.
      if (outcome.kind === 'done' && !call.cancelled)
        call.once('cancelled', unread.add(connection, outcome.value.length));
      return outcome;
    });
    serve(call, (error, response) => {
      if (error === null && Buffer.isBuffer(response)) respondWithParts(call, [response], callback);
      else callback(error);
    });
  };
  const reply = unaryMethod(gateway, async ({ classic }, call: ReplyCall, limits) =>
    mapDone(await classic.requests.reply(call.message, call, limits), encodeReplyResponse),
  );
  const definition = passUndecodable({
    Request: { ...requestMethod, requestDeserialize: decodeRequestCall },
    Reply: { ...replyMethod, requestDeserialize: decodeReplyCall },
  });
  // The duration of a request is mostly the responder's, so it would distort the server's latency metrics.
  return { definition, implementation: { Request: request, Reply: reply }, untimed: ['Request'] };
}
