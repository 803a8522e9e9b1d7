import { detachedLimits } from '../../../gateway/api.ts';
import { sysFlags } from '../../../proto/remoting/codes.ts';
import { requiredInt, requiredLong, requiredText } from '../../../proto/remoting/fields.ts';
import { holdMs, type BrokerCall } from '../call.ts';
import { success, unwrap, type Response } from '../response.ts';

/** How long a one-way commit or rollback waits for a leader. If it is lost nevertheless, the next check recovers the outcome. */
const oneWayMs = 60_000;

/** Serves END_TRANSACTION. */
export async function endTransaction({
  command: { fields, isOneWay },
  classic,
  caller,
}: BrokerCall): Promise<Response> {
  const decision = requiredInt(fields, 'commitOrRollback');
  if (decision !== sysFlags.transactionCommit && decision !== sysFlags.transactionRollback) return success;
  const end = {
    physicalOffset: Math.max(0, requiredLong(fields, 'commitLogOffset')),
    producerGroup: requiredText(fields, 'producerGroup'),
    resolution: decision === sysFlags.transactionCommit ? 'commit' : 'rollback',
    ids: [fields['msgId'] ?? '', fields['transactionId'] ?? ''],
  } as const;
  unwrap(
    await classic.producer.endTransaction(end, detachedLimits(caller.clock, isOneWay ? oneWayMs : holdMs)),
  );
  return success;
}
