import type { Logger } from 'pino';
import type { BehaviorSubject } from 'rxjs';
import type { BrokerConfig } from '../../../config/types.ts';
import type { BrokerStatistics } from '../../../fronts/front-host.ts';
import type { Security } from '../../../gateway/access/security.ts';
import type { Gateway } from '../../../gateway/gateway.ts';
import type { ClusterDirectory } from '../../../gateway/view/directory.ts';
import type { ResourceStack } from '../../../lifecycle/resource-stack.ts';
import type { Metrics } from '../../../metrics/metrics.ts';
import type { SendTimes } from '../../../metrics/send-times.ts';
import { hostResolver } from '../../../net/host-resolver.ts';
import type { OpenPort } from '../../../net/tcp-port.ts';
import { systemClock } from '../../../runtime/clock.ts';
import { readVersion } from '../../../runtime/version.ts';
import { accountsOf } from '../../accounts.ts';
import type { BrokerState } from '../../client-service.ts';
import type { Replica } from '../../replica/replica.ts';
import { machineMs } from '../link/protocol.ts';
import { shareAccounts } from '../shared/accounts.ts';
import { pushBrokerState } from '../shared/broker-state.ts';
import { serveHosts } from '../shared/hosts.ts';
import { shareClassicUsage } from '../shared/classic-usage.ts';
import { pushConfig } from '../shared/config.ts';
import { serveLocalProcess, type CoreProcess } from '../shared/local-process.ts';
import { relaySiblingCalls } from '../shared/siblings.ts';
import { serveStatistics } from '../shared/statistics.ts';
import { collectDiscards } from '../shared/discards.ts';
import { collectMetrics } from '../shared/metrics.ts';
import { collectNotices } from '../shared/notices.ts';
import { copyKeys, shareKeys } from '../shared/keys.ts';
import { budgetHub } from '../shared/memory-budget.ts';
import { watchWorkerMemory } from '../shared/process-memory.ts';
import { pushView } from '../shared/view.ts';
import { Handovers } from './handovers.ts';
import { WorkerPool, type PoolOptions } from './pool.ts';
import { observePool } from './pool-health.ts';

/** The parts of a broker that its workers depend on. */
export interface CoreParts extends Pick<PoolOptions, 'acceptStream'> {
  readonly config$: BehaviorSubject<BrokerConfig>;
  readonly logger: Logger;
  readonly auditLogger: Logger;
  readonly stack: ResourceStack;
  readonly metrics: Metrics;
  readonly sendTimes: SendTimes;
  readonly frontNotices: (() => readonly string[])[];
  readonly security: Security;
  readonly replica: Replica;
  readonly directory: ClusterDirectory;
  readonly state: BrokerState;
  readonly gateway: Gateway;
  readonly local: CoreProcess;
  readonly statistics: BrokerStatistics;
}

export interface RunningWorkers extends AsyncDisposable {
  readonly openPort: OpenPort;
  hasPinnedClients(): boolean;
  /** Stops passing connections to the workers. The core's fronts must still be open, because they get the waiting connections. */
  finishHandovers(): Promise<void>;
}

/** Starts a broker's gateway workers, and shares the broker's state with them. */
export async function startWorkers(count: number, parts: CoreParts): Promise<RunningWorkers> {
  const { config$, logger, auditLogger, stack, acceptStream } = parts;
  const pool = stack.use(
    new WorkerPool({
      count,
      clock: systemClock,
      logger,
      auditLogger,
      acceptStream,
      setup: () => ({
        version: readVersion(),
        config: config$.value,
        keys: copyKeys(parts.security.material),
        logLevel: logger.level,
        auditLevel: auditLogger.level,
      }),
    }),
  );
  shareKeys(pool, parts.security.material);
  stack.use(
    shareAccounts(pool, parts.replica.store, accountsOf(config$.value.group, parts.replica, parts.directory)),
  );
  stack.use(pushConfig(pool, config$));
  stack.use(pushView(pool, parts.directory));
  stack.use(pushBrokerState(pool, parts.state, systemClock));
  serveLocalProcess(pool, parts.local, parts.gateway.clock);
  serveStatistics(pool, parts.statistics);
  serveHosts(pool, hostResolver);
  relaySiblingCalls(pool, parts.gateway.siblings, systemClock, machineMs);
  monitorWorkers(pool, count, parts);
  pool.onStart((worker) => budgetHub.add(worker));
  watchWorkerMemory(pool);
  shareClassicUsage(pool, parts.gateway.classicUsage, systemClock);
  await pool.start();
  const handovers = new Handovers(pool, systemClock);
  return {
    openPort: handovers.openPort,
    hasPinnedClients: () => pool.workers.some(({ lastReport }) => lastReport.hasPinnedClients),
    finishHandovers: () => handovers.close(),
    [Symbol.asyncDispose]: () => pool[Symbol.asyncDispose](),
  };
}

function monitorWorkers(pool: WorkerPool, count: number, parts: CoreParts): void {
  const { metrics, sendTimes, frontNotices } = parts;
  const { refusals, discards, filterLoad } = parts.replica.store;
  collectMetrics(pool, { clock: systemClock, metrics, sendTimes, refusals });
  collectDiscards(pool, discards);
  frontNotices.push(
    observePool(pool, { count, clock: systemClock, metrics }),
    collectNotices(pool, filterLoad),
  );
}
