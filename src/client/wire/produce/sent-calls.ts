import type { Outcome } from '../../../errors/outcome.ts';
import { Reader, Writer } from '../../../bytes/bytes.ts';
import { rawMethod } from '../../../proto/frame.ts';
import { skipField } from '../../../bytes/protobuf.ts';
import { resourceField, splitKey } from '../../../model/resource-key.ts';
import type { AttemptLimits, ClusterConnection } from '../cluster-connection.ts';
import { outcomeOf, readResponse, readStatus } from '../status.ts';

/** Defines a unary gRPC method of RocketMQ's `MessagingService` whose request and response are raw bytes. */
const methodOf = (name: string): ReturnType<typeof rawMethod> =>
  rawMethod(`/apache.rocketmq.v2.MessagingService/${name}`, { requestStream: false, responseStream: false });
const recallMethod = methodOf('RecallMessage');
const endMethod = methodOf('EndTransaction');

const recallField = { topic: 0x0a, handle: 0x12 } as const;
const endField = {
  topic: 0x0a,
  messageId: 0x12,
  transactionId: 0x1a,
  resolution: 0x20,
  source: 0x28,
} as const;
const statusField = 0x0a;
const resolutionNumber = { commit: 1, rollback: 2 } as const;
const sourceNumber = { client: 1, check: 2 } as const;

/** Cancels a delayed message that is not due yet. */
export async function recallMessage(
  cluster: ClusterConnection,
  { topic, recallHandle }: { readonly topic: string; readonly recallHandle: string },
  limits: AttemptLimits,
): Promise<Outcome<null>> {
  const writer = new Writer().varint(recallField.topic).bytes(resourceField(splitKey(topic)));
  writer.varint(recallField.handle).string(recallHandle);
  return readResponse(await cluster.call(recallMethod, writer.finish(), limits), readOutcome);
}

/** The commit or rollback of a transactional message. */
export interface TransactionEnd {
  /** The message's topic, as `name` or `namespace%name`. */
  readonly topic: string;
  readonly messageId: string;
  readonly transactionId: string;
  readonly resolution: keyof typeof resolutionNumber;
  /**
   * What triggered the commit or rollback: `client` if the producer ended the transaction on its own, or `check` if the client is
   * responding to a transaction check from the server.
   */
  readonly source: keyof typeof sourceNumber;
}

export async function endTransaction(
  cluster: ClusterConnection,
  { topic, messageId, transactionId, resolution, source }: TransactionEnd,
  limits: AttemptLimits,
): Promise<Outcome<null>> {
  const writer = new Writer().varint(endField.topic).bytes(resourceField(splitKey(topic)));
  writer.varint(endField.messageId).string(messageId);
  writer.varint(endField.transactionId).string(transactionId);
  writer.varint(endField.resolution).varint(resolutionNumber[resolution]);
  writer.varint(endField.source).varint(sourceNumber[source]);
  return readResponse(await cluster.call(endMethod, writer.finish(), limits), readOutcome);
}

function readOutcome(bytes: Buffer): Outcome<null> {
  const reader = new Reader(bytes);
  let status = { code: 0, message: 'the response has no status' };
  while (reader.remaining > 0) {
    const tag = reader.varint();
    if (tag === statusField) status = readStatus(reader.bytes());
    else skipField(reader, tag);
  }
  return outcomeOf(status);
}
