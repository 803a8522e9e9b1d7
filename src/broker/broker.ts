import { followerPull } from './follower-pull.ts';
import { type Logger, pino } from 'pino';
import { BehaviorSubject, filter, firstValueFrom, of, timeout, timer } from 'rxjs';
import type { BrokerConfig } from '../config/types.ts';
import { serveDashboardOf } from '../dashboard/serve.ts';
import { Security } from '../gateway/access/security.ts';
import { visitorsOf } from '../gateway/access/visitors.ts';
import { observeSecurity } from '../gateway/access/security-metrics.ts';
import { ClusterDirectory } from '../gateway/view/directory.ts';
import { formatGap, hasLeader } from '../model/cluster.ts';
import { isRouted } from '../gateway/view/topics.ts';
import { systemPlatform } from '../gateway/forward/grpc-streams.ts';
import { createForwardService } from '../gateway/forward/service.ts';
import { Router } from '../gateway/forward/router.ts';
import type { GatewayStats } from '../gateway/gateway.ts';
import { observeGateway, type QueueDepths } from '../gateway/observe.ts';
import { channelOptions } from '../net/channel.ts';
import { GrpcServer } from '../net/grpc-server.ts';
import { ResourceStack } from '../lifecycle/resource-stack.ts';
import { AdminHttp } from '../metrics/admin-http.ts';
import { Metrics } from '../metrics/metrics.ts';
import { observeProcess } from '../metrics/process-metrics.ts';
import { RecentSends } from '../metrics/recent-sends.ts';
import { RpcTimes } from '../metrics/rpc-times.ts';
import { SendTimes } from '../metrics/send-times.ts';
import { systemClock, type Clock } from '../runtime/clock.ts';
import { storageError } from '../runtime/disk-error.ts';
import { openFiles } from '../runtime/open-files.ts';
import { systemRandom } from '../runtime/random.ts';
import { accountsOf } from './accounts.ts';
import type { BrokerGroupLeader, Leader } from '../store/leader/leader.ts';
import { leaderQueues, observeBroker } from './broker-metrics.ts';
import { brokerStatistics } from './broker-statistics.ts';
import { localInventory } from './local-inventory.ts';
import { recordHistory } from './time-series/record-history.ts';
import { localReplica } from './local-replica.ts';
import { followOwnGroup } from './local-view.ts';
import { MemberAdmin, type MemberAdminDeps } from './members/member-admin.ts';
import { observeMqttTables, type FrontDeps } from './mqtt.ts';
import { createGateway, serveFronts, type BrokerGateway, type BrokerState } from './client-service.ts';
import type { CoreParts, RunningWorkers } from './workers/core/share.ts';
import { openPortOf } from './open-ports.ts';
import { OverloadMonitor } from './overload-monitor.ts';
import { reportIdleness } from './idle.ts';
import { watchIdleCores } from './idle-cores.ts';
import { truncateQueueFiles } from './storage/queue-repair/truncate.ts';
import { notMember, Readiness, unroutedReason } from './readiness.ts';
import { ownAddresses, startDiscovery, watchNameServers } from './discovery.ts';
import { Lineage } from './lineage/lineage.ts';
import { machine } from './machine.ts';
import { refusePeers } from './refuse-peers.ts';
import { openWithSpace } from './storage/space/startup-space.ts';
import { Replica } from './replica/replica.ts';
import { ShutdownDrain } from './shutdown-drain.ts';
import { Startup } from './startup.ts';
import { serveVipPort } from './vip-port.ts';
import { fronts as allFronts, type OpenFront } from '../fronts/fronts.ts';
import { memoryBudget } from '../net/memory/budget.ts';
import { createReconcilers, type Reconcilers } from './reconcilers/reconcilers.ts';
import type { WatchClient } from '../gateway/view/watch-client.ts';
import type { GrpcTransport } from '../raft/driver/transport/grpc-transport.ts';

/**
 * How long a starting broker may keep its client port closed while it waits for the user accounts. The wait matters in a new
 * broker group, which must first fetch the accounts from the other broker groups.
 */
const firstUsersMs = 5000;
const checkpointMs = 5000;

/**
 * The gRPC options of the port that other servers connect to. Keepalive pings detect a gateway that vanished without closing its
 * connection, so that the broker can cancel that gateway's long polls. The ping timeout is long because, on a slow link, the
 * reply to a ping waits behind large frames.
 */
const peerPortOptions = {
  ...channelOptions,
  'grpc.keepalive_time_ms': 5000,
  'grpc.keepalive_timeout_ms': 20_000,
};

interface Parts {
  readonly replica: Replica;
  readonly workers: RunningWorkers | undefined;
  readonly fronts: readonly AsyncDisposable[];
  readonly readiness: Readiness;
  readonly drain: ShutdownDrain;
  readonly stack: ResourceStack;
}

interface BrokerParts {
  /** The replica's clock. @default the system clock */
  readonly clock?: Clock;
  /** The clock of the gateway, the fronts, the router and the reconcilers. @default the system clock */
  readonly gatewayClock?: Clock;
  /** The running configuration. The broker follows changes of `namesrv`. @default no changes */
  readonly config$?: BehaviorSubject<BrokerConfig>;
  /** The wire protocols to serve on the client port. @default all */
  readonly fronts?: readonly OpenFront[];
  /** Returns the most recent log lines of this process, which the dashboard displays. @default none */
  readonly logLines?: () => readonly string[];
  /** Receives the audit records. @default the broker's logger */
  readonly auditLogger?: Logger;
}

interface StartOptions extends Required<Omit<BrokerParts, 'logLines'>>, Pick<BrokerParts, 'logLines'> {
  readonly config: BrokerConfig;
  readonly logger: Logger;
  /** Owns everything that the phases of the startup open. */
  readonly stack: ResourceStack;
  readonly onFatal: (error: Error) => void;
}

interface ProcessParts extends StartOptions {
  readonly startup: Startup;
  readonly metrics: Metrics;
  readonly security: Security;
  readonly admin: AdminHttp | undefined;
}

interface MemberParts {
  readonly replica: Replica<GrpcTransport>;
  readonly lineage: Lineage;
  readonly readiness: Readiness;
  readonly directory: ClusterDirectory;
  readonly router: Router;
  readonly watch: WatchClient;
  readonly sendTimes: SendTimes;
  readonly recentSends: RecentSends;
  readonly acceptStream: CoreParts['acceptStream'];
}

interface GatewayParts extends BrokerGateway, Pick<FrontDeps, 'frontNotices'> {
  readonly state: BrokerState;
  readonly local: CoreParts['local'];
}

/** A complete broker process. It runs one replica of one broker group, and a gateway that serves clients for the whole cluster. */
export class Broker {
  /** Resolves with the cause if the broker cannot continue, because its disk failed or an invariant is broken. */
  readonly failed: Promise<Error>;
  readonly #parts: Parts;

  private constructor(failed: Promise<Error>, parts: Parts) {
    this.failed = failed;
    this.#parts = parts;
  }

  /**
   * Recovers the replica, opens the ports and joins the broker group. Throws if a port or the disk is unusable, or if the data
   * directory belongs to a different broker.
   */
  static async start(
    config: BrokerConfig,
    logger: Logger = pino({ level: config.logLevel }),
    parts: BrokerParts = {},
  ): Promise<Broker> {
    const options = {
      clock: systemClock,
      gatewayClock: systemClock,
      config$: new BehaviorSubject(config),
      fronts: allFronts,
      auditLogger: logger,
      ...parts,
    };
    await using stack = new ResourceStack();
    let onFatal: (error: Error) => void = () => undefined;
    const failed = new Promise<Error>((resolve) => {
      onFatal = resolve;
    });
    const base = await openProcess({ ...options, config, logger, stack, onFatal });
    const member = await joinGroup(base);
    const ports = await serveClients(base, member, await openGateway(base, member));
    const { replica, readiness } = member;
    return new Broker(failed, { ...ports, replica, readiness, stack: stack.move() });
  }

  /** Gives clients up to `timeoutMs` to move to other brokers. Call `close` afterwards. */
  drain(timeoutMs: number): Promise<void> {
    this.#parts.readiness.stop();
    return this.#parts.drain.run(timeoutMs);
  }

  /** Transfers leadership, finishes the requests in flight, flushes the log and closes the broker. */
  async close(): Promise<void> {
    const { replica, workers, fronts, readiness, stack } = this.#parts;
    readiness.stop();
    await replica.handOver();
    await workers?.finishHandovers();
    await Promise.all(fronts.map(async (each) => each[Symbol.asyncDispose]()));
    await stack[Symbol.asyncDispose]();
  }
}

/** Opens the admin port first, so that health checks can report the progress of a long recovery. */
async function openProcess(options: StartOptions): Promise<ProcessParts> {
  const { config, gatewayClock, logger, stack } = options;
  const startup = new Startup();
  memoryBudget.configure(config.memoryBudgetBytes);
  const metrics = new Metrics();
  stack.use(observeProcess(metrics, openFiles));
  const security = await Security.open(config.security, { clock: gatewayClock, stack, logger });
  observeSecurity(metrics, security);
  const admin =
    config.adminListen === undefined
      ? undefined
      : stack.use(
          await AdminHttp.listen(config.adminListen, {
            checks: startup.checks,
            metrics,
            front: security.adminFront,
            admit: (socket) => openFiles.admit(socket, 'admin'),
            connectionsMax: openFiles.adminConnectionsMax,
          }),
        );
  return { ...options, startup, metrics, security, admin };
}

/** Recovers the replica, opens the peer port, and starts to take part in Raft. */
async function joinGroup(base: ProcessParts): Promise<MemberParts> {
  const { config, config$, clock, gatewayClock, logger, stack, onFatal, startup, security } = base;
  const platform = machine(config, security, clock);
  const { onPhase } = startup;
  const stopping = new AbortController();
  const lineage = new Lineage(config, security, logger);
  const replicaDeps = {
    platform,
    logger,
    onFatal,
    onPhase,
    onLeading: (): void => ownGroup.lead(),
    createReconcilers: (leader: Leader, signal: AbortSignal): Reconcilers =>
      createReconcilers({ ...shared, knowsOthers, logger, onFatal }, leader, signal, stopping.signal),
  };
  const opening = lineage.open(async (decided) =>
    stack.use(await withSpace(base, platform, () => Replica.open({ ...decided, checkpointMs }, replicaDeps))),
  );
  const replica = await opening.catch((error: unknown) => {
    throw storageError(error, `the data directory ${config.dataDir} cannot be used`);
  });
  onPhase('opening its ports');
  const { refusals } = replica.store;
  const sendTimes = new SendTimes();
  const recentSends = stack.use(new RecentSends(systemClock, sendTimes));
  const readiness = new Readiness(replica.node, () => replica.membership, lineage);
  const directory = stack.use(
    new ClusterDirectory({ clusterName: config.clusterName, selfName: config.name }),
  );
  const localLeader = (group: string): BrokerGroupLeader | undefined =>
    group === config.group ? replica.leader : undefined;
  const router = stack.use(
    new Router({
      platform: systemPlatform(gatewayClock, security.peerDialer.credentials, security.connections),
      view: () => directory.view,
      onViewChange: (listener) => directory.onChange(listener),
      localLeader,
      selfName: config.name,
      refusals,
      sendTimes,
      memory: memoryBudget,
    }),
  );
  const shared = { clock: gatewayClock, group: config.group, backend: router };
  const knowsOthers = (): boolean => config$.value.namesrv.length === 0 || directory.knowsGroups;
  stack.defer(() => stopping.abort());
  const forward = createForwardService({
    clock: gatewayClock,
    groupName: config.group,
    localLeader,
    leaderHint: () => ({ leader: replica.node.soft.leader, term: replica.node.soft.term }),
    refusals,
    memory: memoryBudget,
  });
  const peerServices = [replica.transport.service(), forward, lineage.service];
  stack.use(
    await GrpcServer.listen(config.peerListen, peerServices, {
      options: peerPortOptions,
      tls: security.peerPort,
      admit: (socket) => openFiles.admit(socket, 'peer'),
    }),
  );
  const ownGroup = stack.use(followOwnGroup({ config, directory, replica, clock: systemClock }));
  replica.start();
  stack.use(reportIdleness(replica, logger, systemClock));
  const watch = stack.use(await watchNameServers(config, security));
  directory.follow(watch.state$);
  const acceptStream = forward.accept;
  return { replica, lineage, readiness, directory, router, watch, sendTimes, recentSends, acceptStream };
}

/** Opens the data directory. While its volume is full, the health checks and the peer port report that. */
function withSpace<T>(
  { config, logger, security, startup }: ProcessParts,
  { disk, lock }: ReturnType<typeof machine>,
  open: () => Promise<T>,
): Promise<T> {
  const announce = (problem: string): Promise<AsyncDisposable> => {
    startup.onPhase(problem);
    return refusePeers(config, security, problem);
  };
  return openWithSpace({ disk, dir: config.dataDir, clock: systemClock, lock, logger, announce }, open);
}

/** Creates the gateway, and waits for the user accounts that it needs to authenticate clients. */
async function openGateway(base: ProcessParts, parts: MemberParts): Promise<GatewayParts> {
  const { config, config$, clock, gatewayClock, logger, auditLogger, stack, onFatal, security } = base;
  const { replica, lineage, readiness, directory, router, watch, sendTimes, recentSends } = parts;
  const { refusals } = replica.store;
  const accounts = accountsOf(config.group, replica, directory);
  const state: BrokerState = {
    mode: () => (replica.mode === 'open' || isRouted(directory.view, config) ? 'open' : replica.mode),
    isStandby: () => replica.isStandby,
    isRetired: () => replica.store.state.brokerGroups.modeOf(config.group) === 'retired',
    isReady: () => readiness.failure() === undefined,
    wallMs: () => replica.time.clock.wallMs(),
  };
  const idleCores = stack.use(watchIdleCores(config));
  const frontNotices: FrontDeps['frontNotices'] = [() => idleCores.notices];
  const local = {
    replica: localReplica(config, replica, {
      readiness,
      recentSends,
      directory,
      lineage,
      frontNotices,
      overload: stack.use(new OverloadMonitor({ clock: systemClock, refusals, logger })),
    }),
    history: stack.use(
      recordHistory(config.name, { replica, readiness, directory, sendTimes, clock, logger, onFatal }),
    ),
    pull: followerPull(replica, gatewayClock, () => isFollowing(replica)),
    ...localInventory(config$, { clock: gatewayClock, replica, security, logger, stack }),
    members: new MemberAdmin(config, {
      ...memberAdminDeps(replica),
      clock: gatewayClock,
      configuredVoters: config.raft.join ? 0 : config.members.length,
      openPortOf: async (member) =>
        config.isRehearsal === true ? undefined : openPortOf(member, replica.transport),
      lineage: lineage.watch(replica, watch, stack, onFatal),
      formatGap: (format) => formatGap(directory.view, [config.group], format),
      truncateQueueFiles: () => truncateQueueFiles(replica.queueFiles, replica.store.state.topics),
    }),
  };
  const created = createGateway(config, {
    router,
    security,
    accounts,
    state,
    refusals,
    logger,
    auditLogger,
    local,
  });
  const hasOthers = (): boolean =>
    directory.view.groups.some((other) => other.name !== config.group && hasLeader(other));
  if (security.secrets !== undefined && replica.membership !== 'none')
    await usersKnown(() => accounts.users() !== undefined || !hasOthers());
  return { ...created, state, local, frontNotices };
}

/** Opens the client ports and the dashboard, and registers with the NameServers. */
async function serveClients(
  base: ProcessParts,
  parts: MemberParts,
  { gateway, authenticator, subjects, state, local, frontNotices }: GatewayParts,
): Promise<Pick<Parts, 'workers' | 'fronts' | 'drain'>> {
  const { config, config$, clock, logger, logLines, stack, startup, metrics, security, admin } = base;
  const { replica, readiness, directory, router, watch, sendTimes } = parts;
  const { refusals, discards, filterLoad } = replica.store;
  const rpcTimes = new RpcTimes();
  const statistics = stack.use(brokerStatistics(config, replica, clock));
  const workers = await openWorkers({ ...base, ...parts, state, gateway, local, frontNotices, statistics });
  const served = stack.use(
    await serveFronts(() => config$.value, {
      ...base,
      gateway,
      state,
      statistics,
      rpcTimes,
      frontNotices,
      discards,
      filterLoad,
      openPort: workers?.openPort,
    }),
  );
  const { clientPort } = served;
  const fronts = workers === undefined ? [served] : [workers, served];
  const drain = new ShutdownDrain(config, { replica, fronts, watch, logger });
  if (config.mqtt !== undefined) observeMqttTables(metrics, replica.store, config.mqtt.topic);
  await serveVipPort(config, { clientPort, directory, logger, stack });
  startDiscovery(config$, { logger, replica, watch, security, stack, drain });
  const otherQueues = (): QueueDepths => leaderQueues(replica);
  observeGateway(metrics, { refusals, sendTimes, rpcTimes, router, gateway, otherQueues });
  const clients = (): GatewayStats => gateway.stats();
  observeBroker(metrics, { replica, clients, clock: replica.time.clock, maxSeries: config.maxSeries });
  serveDashboardOf(admin, stack, {
    name: config.name,
    checks: startup.checks,
    logLines,
    config: () => config$.value,
    metrics,
    cluster: directory,
    clientAddress: ownAddresses(config).clientAddress,
    visitors: visitorsOf(config.security, security, authenticator, subjects),
    gateway,
    hosts: [config.listen, ...config.members.map((member) => member.clientAddress)],
  });
  startup.finish(readiness, () => unroutedReason(state.mode(), replica));
  if (replica.membership === 'none') logger.info(notMember.none);
  return { workers, fronts, drain };
}

/** The code of the workers is loaded only if the broker has some. */
async function openWorkers(parts: CoreParts): Promise<RunningWorkers | undefined> {
  const { gatewayWorkers = 0 } = parts.config$.value;
  if (gatewayWorkers === 0) return undefined;
  return (await import('./workers/core/share.ts')).startWorkers(gatewayWorkers, parts);
}

/**
 * Waits up to `firstUsersMs` for the user accounts to load, so that a broker of a new broker group does not refuse valid
 * credentials.
 */
async function usersKnown(areKnown: () => boolean): Promise<void> {
  const known = timer(0, 20).pipe(filter(areKnown), timeout({ first: firstUsersMs, with: () => of(0) }));
  await firstValueFrom(known);
}

/** Whether the replica is a follower that is in contact with a leader. */
function isFollowing({ node: { soft } }: Replica): boolean {
  return soft.role === 'follower' && soft.leader !== undefined;
}

function memberAdminDeps({
  node,
  transport,
  log,
  self,
  time,
}: Replica): Omit<MemberAdminDeps, 'formatGap' | 'clock'> {
  return { node, transport, log, self, time, random: systemRandom };
}
