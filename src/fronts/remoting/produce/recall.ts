import { classicTopicKey } from '../../../gateway/api.ts';
import { requiredText } from '../../../proto/remoting/fields.ts';
import { RemotingFormatError } from '../../../proto/remoting/format-error.ts';
import { callLimits, type BrokerCall } from '../call.ts';
import { unwrap, type Response } from '../response.ts';

interface Recallable {
  readonly topic: string;
  readonly brokerGroup: string;
  readonly timeMs: number;
  readonly id: string;
  readonly key: Buffer;
}

/**
 * Returns the handle with which a producer recalls a delayed message. The Java client parses the handle to find the broker, so the
 * first five words are those of RocketMQ. The sixth is the message's deduplication key.
 */
export function recallHandle({ topic, brokerGroup, timeMs, id, key }: Recallable): string {
  const words = ['v1', topic, brokerGroup, timeMs, id.replaceAll(/\s/g, '_'), key.toString('hex')];
  return Buffer.from(words.join(' ')).toString('base64url');
}

/** Serves RECALL_MESSAGE. */
export async function recall({ command: { fields }, classic, caller }: BrokerCall): Promise<Response> {
  const topic = requiredText(fields, 'topic');
  const handle = Buffer.from(requiredText(fields, 'recallHandle'), 'base64url').toString();
  const [, owner, id = '', key = ''] = /^v1 (\S+) \S+ \d+ (\S+) ([\da-f]{32})$/.exec(handle) ?? [];
  if (owner !== topic)
    throw new RemotingFormatError(`the recall handle is not one of a delayed message of topic ${topic}`);
  unwrap(
    await classic.producer.recall(classicTopicKey(topic), Buffer.from(key, 'hex'), callLimits(caller.clock)),
  );
  return { fields: { msgId: id } };
}
