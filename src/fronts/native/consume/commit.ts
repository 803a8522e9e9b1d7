import { mapDone, type Outcome } from '../../../errors/outcome.ts';
import { writtenName, type Caller, type CallLimits, type Commit } from '../../../gateway/api.ts';
import { overCommitLimit } from '../../../model/commit-limits.ts';
import type { CommitCall } from '../../../proto/consume/commit.ts';

/** Serves `flotilla.v1.Consume/Commit`. */
export async function serveCommit(
  caller: Caller,
  call: CommitCall,
  limits: CallLimits,
): Promise<Outcome<Buffer>> {
  const sends: Commit['sends'][number][] = [];
  let count = 0;
  for (const send of call.sends) {
    const prepared = caller.sender.prepare(send, '');
    if (!prepared.ok) return prepared.rejected;
    sends.push(prepared);
    count += prepared.count;
    // Stop early, because a request has room for a million small messages.
    const refusal = overCommitLimit('messages', [count]);
    if (refusal !== undefined) return refusal;
  }
  const acks: Commit['acks'][number][] = [];
  for (const ack of call.acks) {
    const subscribed = caller.subscribe(writtenName(ack.topic), writtenName(ack.group), '');
    if (subscribed.kind !== 'done') return subscribed;
    const { topic, group } = subscribed.value;
    acks.push({ topic, group, entries: ack.handles.map((handle) => ({ handle, messageId: '' })) });
  }
  return mapDone(await caller.commit({ key: call.key, sends, acks }, limits), () => Buffer.alloc(0));
}
