import { Socket } from 'node:net';
import type { Logger } from 'pino';
import { fronts } from '../../../fronts/fronts.ts';
import { Security } from '../../../gateway/access/security.ts';
import { observeSecurity } from '../../../gateway/access/security-metrics.ts';
import { systemPlatform } from '../../../gateway/forward/grpc-streams.ts';
import { Router } from '../../../gateway/forward/router.ts';
import { observeClients, observeGateway } from '../../../gateway/observe.ts';
import { ResourceStack } from '../../../lifecycle/resource-stack.ts';
import { Metrics } from '../../../metrics/metrics.ts';
import { Refusals } from '../../../metrics/refusals.ts';
import { RpcTimes } from '../../../metrics/rpc-times.ts';
import { SendTimes } from '../../../metrics/send-times.ts';
import { hostResolver } from '../../../net/host-resolver.ts';
import { availableBytes, memoryBudget } from '../../../net/memory/budget.ts';
import { systemClock as clock } from '../../../runtime/clock.ts';
import { processMemory } from '../../../runtime/process-memory.ts';
import { createGateway, serveFronts } from '../../client-service.ts';
import { ownAddresses } from '../../discovery.ts';
import { channelsOn } from '../link/forwarding.ts';
import { descriptors, machineMs, report, type Handover, type WorkerSetup } from '../link/protocol.ts';
import type { CoreLink } from '../link/sides.ts';
import { followAccounts } from '../shared/accounts.ts';
import { followBrokerState } from '../shared/broker-state.ts';
import { joinClassicUsage } from '../shared/classic-usage.ts';
import { followConfig } from '../shared/config.ts';
import { joinHosts } from '../shared/hosts.ts';
import { coreProcess } from '../shared/local-process.ts';
import { joinSiblings } from '../shared/siblings.ts';
import { coreStatistics } from '../shared/statistics.ts';
import { followKeys } from '../shared/keys.ts';
import { joinBudget } from '../shared/memory-budget.ts';
import { reportProcessMemory } from '../shared/process-memory.ts';
import { followView } from '../shared/view.ts';
import { AdoptedPorts } from './adopted-ports.ts';
import { monitorWorker } from './monitor.ts';

const reportMs = 250;

/** Runs the gateway and the fronts of a broker in a worker. Disposing the result closes its connections gracefully. */
export async function serveInWorker(
  core: CoreLink,
  { config, keys }: WorkerSetup,
  { logger, auditLogger }: Readonly<Record<'logger' | 'auditLogger', Logger>>,
): Promise<AsyncDisposable> {
  const stack = new ResourceStack();
  memoryBudget.configure(config.memoryBudgetBytes);
  joinHosts(core.link, hostResolver);
  const inherited = followKeys(core, keys);
  const security = await Security.open(config.security, { clock, stack, logger, inherited });
  stack.use(joinBudget(core.link, clock));
  stack.use(reportProcessMemory(core.link, processMemory(availableBytes()), clock));
  const [metrics, refusals] = [new Metrics(), new Refusals()];
  const [sendTimes, rpcTimes] = [new SendTimes(), new RpcTimes()];
  const state = followBrokerState(core);
  const peers = systemPlatform(clock, security.peerDialer.credentials, security.connections);
  const openChannel = channelsOn(new Socket({ fd: descriptors.forward }));
  const { peerAddress } = ownAddresses(config);
  const router = stack.use(
    new Router({
      platform: { clock, dial: (address) => (address === peerAddress ? openChannel() : peers.dial(address)) },
      ...followView(core, config.clusterName),
      localLeader: () => undefined,
      refusals,
      sendTimes,
      memory: memoryBudget,
    }),
  );
  const running = followConfig(core, config);
  const { gateway } = createGateway(config, {
    router,
    security,
    accounts: followAccounts(core),
    state,
    refusals,
    logger,
    auditLogger,
    local: coreProcess(core.link, { clock, config: running, view: () => router.view }),
  });
  joinSiblings(core.link, gateway.siblings, machineMs);
  joinClassicUsage(core.link, gateway.classicUsage, clock);
  const ports = new AdoptedPorts();
  const monitoring = monitorWorker(core, { metrics, logger, stack });
  const served = await serveFronts(running, {
    fronts,
    gateway,
    security,
    state,
    statistics: coreStatistics(core.link, config.settings),
    rpcTimes,
    logger,
    metrics,
    ...monitoring,
    openPort: ports.openPort,
  });
  observeSecurity(metrics, security);
  observeGateway(metrics, { refusals, sendTimes, rpcTimes, router, gateway });
  observeClients(metrics, () => gateway.stats());
  stack.use(
    clock.every(reportMs, () =>
      core.link.notify(report, {
        closed: ports.closed,
        areLoginsCongested: gateway.areLoginsCongested,
        hasPinnedClients: served.hasPinnedClients(),
      }),
    ),
  );
  stack.use(served);
  process.on('message', (handover: Handover, socket) => {
    // Until this confirmation, the core can give the connection to another process.
    process.send?.('taken');
    core.catchUp();
    ports.take(handover, socket instanceof Socket ? socket : undefined);
  });
  return stack;
}
