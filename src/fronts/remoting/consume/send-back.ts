import { classicGroupKey, type RetryFate } from '../../../gateway/api.ts';
import { delayLevelMs } from '../../../proto/remoting/codes.ts';
import { optionalInt, requiredLong, requiredText } from '../../../proto/remoting/fields.ts';
import { encodeOffsetMessageId } from '../../../proto/remoting/message-id.ts';
import { callLimits, type BrokerCall } from '../call.ts';
import { success, unwrap, type Response } from '../response.ts';

/** How often a message is retried if the consumer names no limit. */
export const defaultMaxRetries = 16;
/** The delay level of the first retry, which is 10 s. */
const firstRetryLevel = 3;

/** Serves CONSUMER_SEND_MSG_BACK. As in RocketMQ, the consumer's settings decide the delay and the number of retries. */
export async function sendBack({
  command: { fields },
  caller,
  front,
  brokerGroup,
  classic,
}: BrokerCall): Promise<Response> {
  const physicalOffset = Math.max(0, requiredLong(fields, 'offset'));
  const level = optionalInt(fields, 'delayLevel') ?? 0;
  const most = optionalInt(fields, 'maxReconsumeTimes') ?? -1;
  const fateOf = (reconsumeTimes: number): RetryFate => {
    if (level < 0) return 'givenUp';
    if (reconsumeTimes >= (most < 0 ? defaultMaxRetries : most)) return 'exhausted';
    return { delayMs: delayLevelMs(level === 0 ? firstRetryLevel + reconsumeTimes : level) };
  };
  const group = classicGroupKey(requiredText(fields, 'group'));
  const offsetMessageId = encodeOffsetMessageId(
    front.addresses.storeHost(caller.view, brokerGroup),
    physicalOffset,
  );
  const messageId = fields['originMsgId'] ?? '';
  unwrap(
    await classic.retries.sendBack(
      { group, physicalOffset, offsetMessageId, messageId, fateOf },
      callLimits(caller.clock),
    ),
  );
  return success;
}
