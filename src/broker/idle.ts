import type { Logger } from 'pino';
import { distinctUntilChanged, filter, map } from 'rxjs';
import type { Clock } from '../runtime/clock.ts';
import { notMember, outdatedText } from './readiness.ts';
import type { Replica } from './replica/replica.ts';

const checkIntervalMs = 1000;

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
      filter((removed) => removed),
    )
    .subscribe(() =>
      logger.warn(
        node.status().outdated
          ? outdatedText
          : 'removed from the broker group: staying idle; this broker can be stopped',
      ),
    );
  const timer = clock.every(checkIntervalMs, () => {
    if (replica.membership !== 'retired') return;
    logger.warn(notMember.retired);
    timer[Symbol.dispose]();
  });
  return {
    [Symbol.dispose]: () => {
      removal.unsubscribe();
      timer[Symbol.dispose]();
    },
  };
}
