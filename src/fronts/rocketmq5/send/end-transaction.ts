import type { EndTransactionRequest__Output } from '../../../proto/gen/apache/rocketmq/v2/EndTransactionRequest.ts';
import type { EndTransactionResponse } from '../../../proto/gen/apache/rocketmq/v2/EndTransactionResponse.ts';
import { operationLimits, Rejected, topicKey, type Resolution } from '../../../gateway/api.ts';
import { failureStatus, transactionFailures, throwIfRefused } from '../outcomes.ts';
import { okStatus } from '../status.ts';
import type { ClientCall } from '../client-call.ts';

export async function endTransaction(
  request: EndTransactionRequest__Output,
  { caller, namespace, context }: ClientCall,
): Promise<EndTransactionResponse> {
  const { transactionId, messageId } = request;
  const topic = topicKey(request.topic, namespace);
  throwIfRefused(caller.authorize('pub', 'topic', topic));
  const end = { topic, transactionId, messageId, resolution: resolutionOf(request) };
  const outcome = await caller.sender.endTransaction(end, operationLimits(caller.clock, context));
  return { status: outcome.kind === 'done' ? okStatus : failureStatus(outcome, transactionFailures) };
}

/** Returns whether the request commits or rolls back the transaction, or undefined if the producer does not know the outcome yet. */
function resolutionOf({ resolution }: EndTransactionRequest__Output): Resolution | undefined {
  const found: unknown = resolution;
  if (found === 'COMMIT') return 'commit';
  if (found === 'ROLLBACK') return 'rollback';
  if (found === 'TRANSACTION_RESOLUTION_UNSPECIFIED') return undefined;
  throw new Rejected('badRequest', `unknown resolution ${String(found)}`);
}
