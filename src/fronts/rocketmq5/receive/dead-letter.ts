import type { ForwardMessageToDeadLetterQueueRequest__Output } from '../../../proto/gen/apache/rocketmq/v2/ForwardMessageToDeadLetterQueueRequest.ts';
import type { ForwardMessageToDeadLetterQueueResponse } from '../../../proto/gen/apache/rocketmq/v2/ForwardMessageToDeadLetterQueueResponse.ts';
import { handleFailure, subscriptionOf } from './ack.ts';
import { operationLimits } from '../../../gateway/api.ts';
import { okStatus } from '../status.ts';
import type { ClientCall } from '../client-call.ts';

/**
 * Serves ForwardMessageToDeadLetterQueue, which moves the message to `%DLQ%<group>` in the consumer group's namespace. Returns OK
 * even if the message is already acknowledged, because clients retry on any other status.
 */
export async function forwardToDeadLetterQueue(
  request: ForwardMessageToDeadLetterQueueRequest__Output,
  call: ClientCall,
): Promise<ForwardMessageToDeadLetterQueueResponse> {
  const message = { handle: request.receiptHandle, attempts: request.deliveryAttempt };
  const outcome = await subscriptionOf(request, call).deadLetter(
    message,
    operationLimits(call.caller.clock, call.context),
  );
  return { status: outcome.kind === 'done' ? okStatus : handleFailure(outcome) };
}
