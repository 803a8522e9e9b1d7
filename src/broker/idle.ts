import type { Logger } from 'pino';
import { distinctUntilChanged, EMPTY, map, switchMap, timer } from 'rxjs';
import type { Clock } from '../runtime/clock.ts';
import { notMember, outdatedText } from './readiness.ts';
import type { Replica } from './replica/replica.ts';

const checkIntervalMs = 1000;
/** How long an outdated broker gets to enter the new epoch before it reports that it is idle (R65). */
const entryMs = 2000;

/**
 * Logs a warning when this broker is removed from its broker group, or when the broker group leaves the cluster. In both cases
 * the process stays idle instead of exiting, because a supervisor would restart a process that exits.
 */
export function reportIdleness(replica: Replica, logger: Logger, clock: Clock): Disposable {
  const { node } = replica;
  const removal = node.soft$
    .pipe(
      map(({ removed }) => removed),
      distinctUntilChanged(),
      switchMap((removed) =>
        removed ? timer(node.status().laterLeader === undefined ? 0 : entryMs) : EMPTY,
      ),
    )
    .subscribe(() =>
      logger.warn(
        node.status().outdated
          ? outdatedText
          : 'removed from the broker group: staying idle; this broker can be stopped',
      ),
    );
  const check = clock.every(checkIntervalMs, () => {
    if (replica.membership !== 'retired') return;
    logger.warn(notMember.retired);
    check[Symbol.dispose]();
  });
  return {
    [Symbol.dispose]: () => {
      removal.unsubscribe();
      check[Symbol.dispose]();
    },
  };
}
