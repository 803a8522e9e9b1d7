import { done, unknown } from '../../../errors/outcome.ts';
import type { ReceiveRequest, Reply } from '../../api.ts';
import { encodeCommand } from '../../commands/commands.ts';
import type { Lease, QueueProgress } from '../../consumers/progress.ts';
import { commandWork } from '../command-work.ts';
import type { LeaderContext } from '../context.ts';
import { wakeReceives } from './acks.ts';
import { isAsSeen } from './seen-progress.ts';

export type LeaseOwner = Pick<ReceiveRequest, 'topic' | 'group' | 'clientId'>;

const leasesPerCommand = 1000;

/** Ends all of a client's leases in one consumer group and topic, without counting an attempt. */
export function releaseAll(context: LeaderContext, owner: LeaseOwner, reply: Reply<null>): void {
  const topic = context.state.topics.get(owner.topic);
  const parts = (topic?.groups.get(owner.group) ?? []).flatMap((progress) =>
    progress === undefined ? [] : partsOf(context, progress, owner.clientId),
  );
  const releaseNext = (): void => {
    const part = parts.pop();
    if (topic === undefined || part === undefined) return context.reads.read(reply, () => done(null));
    const { progress, again } = part;
    const work = commandWork({
      bytes: 256 + again.length * 8,
      mayProceed: () => {
        const isSeen =
          !context.resetting.has(progress) &&
          isAsSeen(context, { ...progress.ref, topic, progress, fromNext: progress.next });
        if (!isSeen)
          reply(unknown('the consumer group was reset or deleted while its leases were being released'));
        return isSeen;
      },
      encode: (deadlineMs) => {
        const { ref, next } = progress;
        const span = { fromNext: next, next, fresh: [], again, deadlineMs };
        return encodeCommand({
          kind: 'lease',
          ...ref,
          ...span,
          autoRenew: false,
          clientId: '',
          attemptId: '',
        });
      },
      applied: () => {
        wakeReceives(context, progress);
        releaseNext();
      },
      failed: (failure) => reply(failure.kind === 'refused' ? unknown(failure.message) : failure),
    });
    context.workQueue.submit(work);
  };
  releaseNext();
}

/** Divides the client's leases in one queue into commands. Each names the lease's generation, so it cannot end a newer lease. */
function partsOf(
  { clients, clock }: LeaderContext,
  progress: QueueProgress,
  clientId: string,
): { readonly progress: QueueProgress; readonly again: number[] }[] {
  const nowMs = clock();
  const isHeld = (lease: Lease): boolean => lease.clientId === clientId && clients.leaseEnd(lease) > nowMs;
  const held = [...progress.leases.active].filter(([, lease]) => isHeld(lease));
  return Array.from({ length: Math.ceil(held.length / leasesPerCommand) }, () => ({
    progress,
    again: held
      .splice(0, leasesPerCommand)
      .flatMap(([offset, { generation, attempt }]) => [offset, generation, Math.max(0, attempt - 1)]),
  }));
}
