/** What the handlers of administration requests have in common. */
import type { ErrorCode } from '../../../errors/codes.ts';
import { done, refused, type Outcome } from '../../../errors/outcome.ts';
import { classicTopicName } from '../../../gateway/api.ts';
import type { QueueName } from '../../../model/classic/queues.ts';
import { responseCodes } from '../../../proto/remoting/codes.ts';
import type { MessageQueue } from '../../../proto/remoting/fastjson.ts';
import type { BrokerCall } from '../call.ts';
import { ResponseError, unwrap } from '../response.ts';

/** The version of a list of settings. Tools compare it only between pages, and Flotilla always responds with a single page. */
export const dataVersion = { counter: 0, timestamp: 0 };

/** The maximum number of concurrent requests to leaders on behalf of one request of a tool. */
const concurrency = 16;

/** Like `unwrap`, but returns undefined if the request was refused with one of the given codes. */
export function unwrapUnless<T>(outcome: Outcome<T>, ...codes: readonly ErrorCode[]): T | undefined {
  return outcome.kind === 'refused' && codes.includes(outcome.code) ? undefined : unwrap(outcome);
}

/** Returns the error for a setting or an action that RocketMQ has but Flotilla does not. */
export function unsupported(reason: string): ResponseError {
  return new ResponseError(
    responseCodes.systemError,
    `UNSUPPORTED: ${reason}`,
    refused('UNSUPPORTED', reason),
  );
}

/** Converts the error response with which `steps` may end back into an outcome, so that the audit log can record it. */
export async function outcomeOf<T>(steps: Promise<T>): Promise<Outcome<T>> {
  try {
    return done(await steps);
  } catch (error) {
    if (error instanceof ResponseError && error.failure !== undefined) return error.failure;
    throw error;
  }
}

export function messageQueue({ brokerGroup }: BrokerCall, { topic, queue }: QueueName): MessageQueue {
  return { brokerName: brokerGroup, queueId: queue, topic: classicTopicName(topic) };
}

/** Maps the items with bounded concurrency, and keeps their order. */
export async function mapBounded<T, R>(items: readonly T[], map: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  for (let at = 0; at < items.length; at += concurrency)
    results.push(...(await Promise.all(items.slice(at, at + concurrency).map(map))));
  return results;
}
