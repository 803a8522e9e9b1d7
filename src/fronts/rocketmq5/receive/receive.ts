import type { Serializable } from '../../../net/joined-messages.ts';
import { limits, storeHostOf, type Delivery } from '../../../gateway/api.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { liteSettings, refuseLite } from '../lite.ts';
import type { StreamResponse } from '../context.ts';
import { failureStatus, receiveFailures, unwrap } from '../outcomes.ts';
import { encodeDeliveryTime, encodeReceiveStatus } from './receive-response.ts';
import { spliceResponse } from './splice.ts';
import { nothingFound, okStatus, type BodyStatus } from '../status.ts';
import { durationMs } from '../time.ts';
import { tracked, type ClientCall } from '../client-call.ts';
import { quirksOfCaller } from '../quirks.ts';
import type { FastConsumers } from './fast-consumers.ts';
import type { ReceiveRequest } from './requests.ts';

/**
 * A long poll ends at least this long before the client's gRPC deadline. Some clients set the deadline equal to the poll time,
 * which would leave no time for the response.
 */
const pollReserveMs = 500;

/** Serves ReceiveMessage. The response stream contains a status, then one frame per message, and finally the delivery timestamp. */
export async function receiveMessage(
  request: ReceiveRequest,
  call: ClientCall,
  fast: FastConsumers,
): Promise<StreamResponse> {
  const { caller, clientId, namespace, context } = call;
  if (request.batchSize === liteSettings.receiveBatchSize) refuseLite();
  const subscription = unwrap(caller.subscribe(request.topic, request.group, namespace));
  tracked(call).consumes(subscription.topic, subscription.group);
  const batchMax =
    request.autoRenew && fast.has(clientId, subscription) ? limits.pushBatch : limits.receiveBatch;
  const options = {
    clientId,
    filter: request.filter,
    batchSize: Math.min(request.batchSize, batchMax),
    invisibleMs: request.autoRenew ? undefined : (durationMs(request.invisibleDuration) ?? 0),
    attemptId: request.attemptId,
    isOnePerGroup: request.autoRenew && quirksOfCaller(context).overtakesFailures === true,
    pollMs: pollTime(request, context.deadlineMs - caller.clock.monotonicMs()),
  };
  const outcome = await subscription.poll(options, context);
  if (outcome.kind !== 'done') return emptyResponse(caller.clock, failureStatus(outcome, receiveFailures));
  const { deliveries, giveBack, release } = outcome.value;
  if (deliveries.length === 0) return emptyResponse(caller.clock, nothingFound);
  return {
    frames: frames(caller.clock, storeHostOf(caller.view, subscription.topic), deliveries),
    retained: deliveries.map(({ record }) => record),
    undelivered: giveBack,
    over: release,
  };
}

/** Returns how long to wait for the first message: the requested time, shortened to end before the client's deadline. */
export function pollTime(request: Pick<ReceiveRequest, 'longPollingTimeout'>, remainingMs: number): number {
  const asked = durationMs(request.longPollingTimeout) ?? remainingMs - 1500;
  return Math.max(0, Math.min(asked, limits.pollMs, remainingMs - pollReserveMs));
}

export function emptyResponse(clock: Clock, status: BodyStatus): StreamResponse {
  return { frames: [encodeReceiveStatus(status), encodeDeliveryTime(clock.wallMs())] };
}

function* frames(
  clock: Clock,
  storeHost: string,
  deliveries: readonly Delivery[],
): Generator<Serializable, void> {
  yield encodeReceiveStatus(okStatus);
  for (const delivery of deliveries) yield spliceResponse(delivery, storeHost);
  yield encodeDeliveryTime(clock.wallMs());
}
