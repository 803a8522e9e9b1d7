import { mapDone, type Outcome } from '../../../errors/outcome.ts';
import { Reader, Writer } from '../../../bytes/bytes.ts';
import { rawMethod } from '../../../proto/frame.ts';
import { skipField } from '../../../bytes/protobuf.ts';
import type { AttemptLimits, ClusterConnection } from '../cluster-connection.ts';
import { outcomeOf, readResponse, readStatus, type Status } from '../status.ts';

const unary = { requestStream: false, responseStream: false } as const;
const sendMessageMethod = rawMethod('/apache.rocketmq.v2.MessagingService/SendMessage', unary);
const messagesField = 0x0a;
const responseField = { status: 0x0a, entry: 0x12 } as const;
const entryField = { transactionId: 0x1a, offset: 0x20, recallHandle: 0x2a } as const;

/** The server's result for one stored message. */
export interface SentMessage {
  readonly offset: number;
  /** The id of the transaction that the message begins, or '' if the message is not transactional. */
  readonly transactionId: string;
  /** The token for canceling a delayed message, or '' if the message is not delayed. */
  readonly recallHandle: string;
}

/**
 * Stores messages atomically with the SendMessage call, which every RocketMQ 5 server supports. The response contains the
 * messages' offsets, but not their queue ids.
 * @param messages encoded protobuf `Message`s
 */
export async function sendMessages(
  cluster: ClusterConnection,
  messages: readonly Uint8Array[],
  limits: AttemptLimits,
): Promise<Outcome<readonly SentMessage[]>> {
  const bytes = messages.reduce((sum, message) => sum + message.length + 6, 0);
  const writer = new Writer({ capacity: bytes });
  for (const message of messages) writer.varint(messagesField).bytes(message);
  return readResponse(await cluster.call(sendMessageMethod, writer.finish(), limits), readSendResponse);
}

function readSendResponse(bytes: Buffer): Outcome<readonly SentMessage[]> {
  const reader = new Reader(bytes);
  let status: Status = { code: 0, message: '' };
  const sent: SentMessage[] = [];
  while (reader.remaining > 0) {
    const tag = reader.varint();
    if (tag === responseField.status) status = readStatus(reader.bytes());
    else if (tag === responseField.entry) sent.push(readEntry(reader.bytes()));
    else skipField(reader, tag);
  }
  return mapDone(outcomeOf(status), () => sent);
}

function readEntry(bytes: Buffer): SentMessage {
  const reader = new Reader(bytes);
  let offset = 0;
  let transactionId = '';
  let recallHandle = '';
  while (reader.remaining > 0) {
    const tag = reader.varint();
    if (tag === entryField.offset) offset = reader.varint();
    else if (tag === entryField.transactionId) transactionId = reader.string();
    else if (tag === entryField.recallHandle) recallHandle = reader.string();
    else skipField(reader, tag);
  }
  return { offset, transactionId, recallHandle };
}
