import { Writer } from '../../../bytes/bytes.ts';
import type { TransactionQuery } from '../../../gateway/api.ts';
import { spliceMessage } from '../receive/splice.ts';

/** The protobuf tags (field number and wire type) of the fields in TelemetryCommand and RecoverOrphanedTransactionCommand. */
const fieldTag = { recoverOrphanedTransaction: 0x2a, message: 0x0a, transactionId: 0x12 } as const;

/** Encodes the TelemetryCommand that asks a producer for the outcome of a transaction. */
export function encodeTransactionCheck({ record, transactionId, storeHost }: TransactionQuery): Buffer {
  const message = spliceMessage({ record, attempt: 1, handle: '', invisibleMs: 0 }, storeHost);
  const command = new Writer({ capacity: message.length + 512 })
    .varint(fieldTag.message)
    .bytes(message)
    .varint(fieldTag.transactionId)
    .string(transactionId)
    .finish();
  return new Writer({ capacity: command.length + 16 })
    .varint(fieldTag.recoverOrphanedTransaction)
    .bytes(command)
    .finish();
}
