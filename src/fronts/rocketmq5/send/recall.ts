import type { RecallMessageRequest__Output } from '../../../proto/gen/apache/rocketmq/v2/RecallMessageRequest.ts';
import type { RecallMessageResponse } from '../../../proto/gen/apache/rocketmq/v2/RecallMessageResponse.ts';
import { operationLimits, topicKey } from '../../../gateway/api.ts';
import { failureStatus, recallFailures } from '../outcomes.ts';
import { okStatus } from '../status.ts';
import type { ClientCall } from '../client-call.ts';

export async function recallMessage(
  request: RecallMessageRequest__Output,
  { caller, namespace, context }: ClientCall,
): Promise<RecallMessageResponse> {
  const outcome = await caller.sender.recall(
    topicKey(request.topic, namespace),
    request.recallHandle,
    operationLimits(caller.clock, context),
  );
  if (outcome.kind === 'done') return { status: okStatus, messageId: outcome.value };
  return { status: failureStatus(outcome, recallFailures) };
}
