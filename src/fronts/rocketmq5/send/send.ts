import type { Outcome } from '../../../errors/outcome.ts';
import { checkIdsHeader } from '../../../proto/check-ids.ts';
import { messageType } from '../../../model/message/fields.ts';
import { messageHandles, operationLimits } from '../../../gateway/api.ts';
import { smallBytes } from '../../../net/memory/budget.ts';
import { lateSend, type SendQueue } from '../../send-queue.ts';
import { failureStatus, sendFailures } from '../outcomes.ts';
import { copyMessageIds, emptyMessageIds, encodeSendResponse, type Stored } from './send-response.ts';
import { okStatus, rejectedStatus, type BodyStatus } from '../status.ts';
import { tracked, type ClientCall } from '../client-call.ts';

/**
 * Maps a message type to the response field that returns each message's handle. A producer needs the handle to recall a delayed
 * message or to end a transaction. The keys have the form `1 << type`, as in `PreparedMessages.types`.
 */
const handleFields: Readonly<Record<number, Stored['handleField']>> = {
  [1 << messageType.DELAY]: 'recallHandle',
  [1 << messageType.TRANSACTION]: 'transactionId',
};

/**
 * Serves SendMessage without decoding the request. The messages of a request are stored atomically, so all response entries have
 * the same status. The sender's queue id is ignored, because the leader chooses the queue.
 */
export async function sendMessage(request: Buffer, call: ClientCall, queue: SendQueue): Promise<Buffer> {
  const { caller, namespace, context } = call;
  const { sender } = caller;
  const prepared = sender.prepare(request, namespace);
  if (!prepared.ok)
    return encodeSendResponse(rejectedStatus(prepared.rejected), emptyMessageIds(prepared.count), undefined);
  const { topic, records, types } = prepared;
  tracked(call).produces(topic);
  const ids = copyMessageIds(records);
  const handleField = handleFields[types];
  const handles = handleField === undefined ? undefined : messageHandles(records);
  const checksIds = context.header(checkIdsHeader) === '1';
  const limits = operationLimits(caller.clock, context, records.length);
  const send = async () => sender.send(prepared, limits, { checksIds });
  // A large request bypasses the queue, where it would not count against the memory budget.
  const outcome = await (records.length > smallBytes
    ? send()
    : inTurn(queue, topic, caller.clock.monotonicMs(), send));
  if (outcome.kind !== 'done') return encodeSendResponse(sendFailure(outcome, topic), ids, undefined);
  const { queueIds, queueOffsets } = outcome.value;
  return encodeSendResponse(okStatus, ids, { queueIds, queueOffsets, handles, handleField });
}

/** The gateway does not forward a send whose call has expired or been cancelled meanwhile. */
function inTurn<T>(
  queue: SendQueue,
  topic: string,
  arrivedMs: number,
  send: () => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  return new Promise((resolve, reject) => {
    queue.add(topic, {
      arrivedMs,
      start: (_waitedMs, finished) => void send().then(resolve, reject).then(finished),
      drop: () => resolve(lateSend),
    });
  });
}

/** Returns the status of a failed send. Topic errors use the wording that RocketMQ clients expect. */
function sendFailure(outcome: Exclude<Outcome<never>, { kind: 'done' }>, topic: string): BodyStatus {
  const status = failureStatus(outcome, sendFailures);
  const code = outcome.kind === 'refused' ? outcome.code : undefined;
  if (code === 'TOPIC_NOT_FOUND') return { ...status, message: `topic ${topic} does not exist` };
  if (code === 'TOPIC_FORBIDDEN')
    return { ...status, message: 'no writable queue: clients are not allowed to write to this topic' };
  return code === 'TOPIC_TYPE_MISMATCH' ? { ...status, message: outcome.message } : status;
}
