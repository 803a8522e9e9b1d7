import { distinctUntilKeyChanged } from 'rxjs';
import type { LogSink } from '../commitlog/log-sink.ts';
import type { RaftNode } from '../raft/driver/raft-node.ts';
import type { Clock, Scheduled } from '../runtime/clock.ts';
import type { Membership } from './members/membership.ts';
import { notMember, outdatedText } from './readiness.ts';

const checkIntervalMs = 1000;
/** How long an outdated broker gets to enter the new epoch before it reports that it is idle (R65). */
const entryMs = 2000;
const removedText = 'removed from the broker group: staying idle; this broker can be stopped';

interface WatchedReplica {
  readonly node: Pick<RaftNode, 'soft$' | 'status'>;
  readonly membership: Membership;
}

/**
 * Logs a warning when this broker is removed from its broker group, or when the broker group leaves the cluster. In both cases
 * the process stays idle instead of exiting, because a supervisor would restart a process that exits.
 */
export function reportIdleness(replica: WatchedReplica, logger: LogSink, clock: Clock): Disposable {
  const { node } = replica;
  const report = (): void => logger.warn({}, node.status().outdated ? outdatedText : removedText);
  let deferred: Scheduled | undefined;
  const removal = node.soft$.pipe(distinctUntilKeyChanged('removed')).subscribe(({ removed }) => {
    deferred?.[Symbol.dispose]();
    if (!removed) return;
    if (node.status().laterLeader === undefined) report();
    else deferred = clock.after(entryMs, report);
  });
  const check = clock.every(checkIntervalMs, () => {
    if (replica.membership !== 'retired') return;
    logger.warn({}, notMember.retired);
    check[Symbol.dispose]();
  });
  return {
    [Symbol.dispose]: () => {
      removal.unsubscribe();
      deferred?.[Symbol.dispose]();
      check[Symbol.dispose]();
    },
  };
}
