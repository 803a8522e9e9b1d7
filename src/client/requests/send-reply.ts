import { FlotillaError } from '../../errors/flotilla-error.ts';
import { done, type Outcome } from '../../errors/outcome.ts';
import type { ReturnAddress } from '../../model/classic/requests.ts';
import { encodeMessage } from '../../model/message/encode-message.ts';
import { decodeReplyResponse, encodeReplyCall, replyMethod } from '../../proto/request-wire.ts';
import { expect } from '../arguments/expect.ts';
import { bodyOf } from '../outgoing/encoder.ts';
import { newMessageId, outgoingMessage } from '../outgoing/outgoing.ts';
import type { AttemptLimits } from '../wire/cluster-connection.ts';
import { retry } from '../wire/retry.ts';
import type { Session } from '../wire/session.ts';
import { readResponse } from '../wire/status.ts';
import type { ReplyOptions } from './request.ts';
import { replyOptions } from './rules.ts';

/** The server ignores a reply's topic, but requires a valid name. */
const name = 'reply';

/** Implements `Delivery.reply`. */
export async function sendReply<In>(
  session: Session,
  address: ReturnAddress | undefined,
  value: In,
  options: ReplyOptions<In>,
): Promise<boolean> {
  expect('options', options, replyOptions);
  if (address === undefined)
    throw new FlotillaError(
      'INVALID_ARGUMENT',
      'the message is not a request; check `isRequest` before you reply',
    );
  const { codec, tag, keys, properties, compress } = options;
  const { cluster, hooks, identity } = session;
  const to = codec === undefined ? name : { name, codec };
  const own = { id: newMessageId(), tag, keys, properties, compress };
  const message = encodeMessage(outgoingMessage({ to, session }, await bodyOf(to, value), own));
  const call = encodeReplyCall({ message, ...address });
  let unknownAttempts = 0;
  const attempt = async (limits: AttemptLimits): Promise<Outcome<boolean>> => {
    const outcome = readResponse(await cluster.call(replyMethod, call, limits), (bytes) =>
      done(decodeReplyResponse(bytes)),
    );
    if (outcome.kind === 'unknown') unknownAttempts += 1;
    return outcome;
  };
  const isDelivered = await retry(attempt, options, {
    call: 'reply',
    hooks,
    cluster,
    identity,
  });
  if (isDelivered || unknownAttempts === 0) return isDelivered;
  throw new FlotillaError(
    'OUTCOME_UNKNOWN',
    'the requester is gone, but may have received an earlier attempt of the reply',
  );
}
