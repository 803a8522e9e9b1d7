import { join } from 'node:path';
import type { LocalCluster } from '../../../src/local-cluster/local-cluster.ts';
import type { LocalPlace } from '../../../src/local-cluster/options.ts';
import { ResourceStack } from '../../../src/lifecycle/resource-stack.ts';
import type { ChaosHost } from '../../host/chaos-host.ts';
import { placesOn, victimOf } from '../../host/cluster-on-host.ts';
import { clients } from '../../host/layout.ts';
import { PacketRelay } from '../../host/network/packet-relay.ts';
import { ShiftableClock } from '../../host/process/clock-jump.ts';
import { FailingCalls } from '../../host/process/failing-calls.ts';
import { joinedEnv } from '../../host/process/preload.ts';
import { signalEach, workersOf } from '../../host/process/workers.ts';
import { Slowdowns } from '../../host/slow/slowdowns.ts';
import { TcpRelays } from '../../host/tcp/relays.ts';
import { dataFaults } from '../faults/data-faults.ts';
import { diskFaults } from '../faults/disk-faults.ts';
import { lateRequestsFault, RequestDelays } from '../faults/late-requests.ts';
import { linkFaults, relayFaults, tcpFaults } from '../faults/network-faults.ts';
import {
  buildFaults,
  callFaults,
  clockFaults,
  processFaults,
  workerFaults,
} from '../faults/process-faults.ts';
import type { DeployedBroker, Deployment, FaultBuilder, Growth, NewTopic } from './deployment.ts';
import { LocalArchive } from './local-archive.ts';
import type { LocalAuth } from './local-auth.ts';
import { LocalSecurity, type SecurityFeatures } from './local-security.ts';
import { homeSite, LocalSites, standbyCount, type StandbyOptions } from './local-sites.ts';
import { LocalWorkers } from './local-workers.ts';
import { operatorOf, type Operate } from './operator.ts';
import { startCluster } from './relayed-cluster.ts';

const defaultSegmentBytes = 16 * 1024 * 1024;
/** A run rarely fills the default cache, which would then never release a slab. */
export const logCacheBytes: number = 4 * 1024 * 1024;

/** Libraries to preload into the brokers for the faults that need them. */
export interface Preparations {
  /** Brokers have their own clocks, which needs libfaketime. */
  readonly clocks: boolean;
  /** System calls can be made to fail, which needs libfiu. */
  readonly calls: boolean;
  /** Forwarded requests can be delayed. @default false */
  readonly lateRequests?: boolean;
  /** Disks, CPUs and DNS lookups can be slowed down. @default false */
  readonly slowdowns?: boolean;
  /** Brokers know each other by name, which needs `slowdowns`. @default false */
  readonly hostNames?: boolean;
}

export interface LocalDeploymentOptions extends SecurityFeatures, StandbyOptions {
  /** Number of brokers in each broker group. */
  readonly brokers: 1 | 3 | 5;
  /** Number of broker groups. */
  readonly groups: number;
  readonly durability: 'fsync' | 'page-cache';
  /** The value of FLOTILLA_TEST_SABOTAGE, or '' for none. */
  readonly sabotage: string;
  /** The directory for logs and, without a `host`, for data. */
  readonly outDir: string;
  readonly seed: number;
  /**
   * Provides separate networks and disks. This process must run in its client network. If undefined, brokers use the machine's
   * own.
   */
  readonly host?: ChaosHost | undefined;
  /** Whether TCP relays inject the network faults. The `host` then provides only the disks. @default false */
  readonly usesRelays?: boolean | undefined;
  /** A module that each broker imports before it starts. It requires `usesRelays`. */
  readonly preload?: URL | undefined;
  readonly prepared: Preparations;
  /** The main file of another build that brokers can switch to. */
  readonly otherProgram?: string | undefined;
  /** @default 16 MiB */
  readonly segmentBytes?: number | undefined;
  /** The number of gateway workers per broker. @default none */
  readonly workers?: number | undefined;
  /** Whether the brokers listen for MQTT clients. @default false */
  readonly mqtt?: boolean | undefined;
  /** Whether the brokers listen for AMQP clients. @default false */
  readonly amqp?: boolean | undefined;
  /** Whether the brokers listen for STOMP clients. @default false */
  readonly stomp?: boolean | undefined;
  /** Additional `KEY=VALUE` settings for every broker. */
  readonly sets?: readonly string[] | undefined;
  /** If set, the brokers have an archive with this restore window. */
  readonly restoreWindowMs?: number | undefined;
}

/** A cluster that is started for the run, on this machine. */
export class LocalDeployment implements Deployment {
  readonly isShared = false;
  readonly sharesTopics: boolean;
  readonly relays: TcpRelays | undefined;
  readonly slowdowns: Slowdowns | undefined;
  readonly faults: ReadonlyMap<string, FaultBuilder>;
  readonly archive: LocalArchive | undefined;
  readonly sites: LocalSites | undefined;
  readonly auth: LocalAuth | undefined;
  readonly security: LocalSecurity;
  readonly operate: Operate;
  readonly #cluster: LocalCluster;
  readonly #workers: LocalWorkers | undefined;
  readonly #resources: ResourceStack;
  readonly #initialBrokers: ReadonlySet<string>;
  readonly #stoppedGroups = new Set<string>();
  readonly #canGrow: boolean;

  private constructor(
    { groups, otherProgram, host, prepared }: LocalDeploymentOptions,
    parts: {
      readonly cluster: LocalCluster;
      readonly relays: TcpRelays | undefined;
      readonly slowdowns: Slowdowns | undefined;
      readonly faults: ReadonlyMap<string, FaultBuilder>;
      readonly archive: LocalArchive | undefined;
      readonly sites: LocalSites | undefined;
      readonly security: LocalSecurity;
      readonly workers: LocalWorkers | undefined;
      readonly operate: Operate;
      readonly resources: ResourceStack;
    },
  ) {
    this.#cluster = parts.cluster;
    this.relays = parts.relays;
    this.slowdowns = parts.slowdowns;
    this.faults = parts.faults;
    this.archive = parts.archive;
    this.sites = parts.sites;
    this.auth = parts.security.auth;
    this.security = parts.security;
    this.operate = parts.operate;
    this.#workers = parts.workers;
    this.#resources = parts.resources;
    // The other build may not support topics across broker groups.
    this.sharesTopics = groups > 1 && otherProgram === undefined;
    this.#initialBrokers = new Set(parts.cluster.brokers.map(({ name }) => name));
    // Namespaces, disk images and clocks are prepared only for the initial brokers.
    this.#canGrow = this.sharesTopics && host === undefined && !prepared.clocks;
  }

  static async start(options: LocalDeploymentOptions): Promise<LocalDeployment> {
    const { brokers, groups, durability, outDir, host, prepared, otherProgram } = options;
    await using resources = new ResourceStack();
    const clockOf = (name: string): ShiftableClock => new ShiftableClock(join(outDir, `${name}.clock`));
    const { relays, places } = networkOf(options, resources);
    const failing = resources.use(new FailingCalls(join(outDir, 'calls')));
    const delays = prepared.lateRequests === true ? new RequestDelays(outDir) : undefined;
    const slowdowns = prepared.slowdowns === true ? new Slowdowns(outDir) : undefined;
    const slowEnvOf = (name: string): Readonly<Record<string, string>> => slowdowns?.envOf(name) ?? {};
    await resetClocks(options, clockOf);
    const envOf = (name: string): Readonly<Record<string, string>> =>
      name.startsWith('broker-')
        ? joinedEnv([
            ...(prepared.clocks ? [clockOf(name).env] : []),
            ...(prepared.calls ? [failing.env] : []),
            delays?.env ?? {},
            slowEnvOf(name),
          ])
        : slowEnvOf(name);
    const { archive, security, workers, sets, env } = await configure(options, resources);
    const cluster = resources.use(
      await startCluster(
        { relays, preload: options.preload, hostNames: prepared.hostNames },
        {
          brokers,
          groups,
          dataDir: join(outDir, 'data'),
          logDir: outDir,
          sets,
          mqtt: options.mqtt,
          amqp: options.amqp,
          stomp: options.stomp,
          durability,
          env,
          dialer: security.admin.dialer,
          place: (name) => ({ ...places(name), env: envOf(name) }),
          // Start with the other build, because both builds can open data that the older one created.
          program: otherProgram,
        },
      ),
    );
    resources.use(continueAtExit(cluster));
    await changeToOwnBuild(cluster, otherProgram);
    await archive?.waitForGroups(cluster.brokers);
    await security.createUser(cluster.brokers);
    const operate = operatorOf(cluster.namesrvAddresses, {
      ...security.operatorEnv,
      ...slowEnvOf('operator'),
    });
    const sites = await LocalSites.start(cluster, {
      standbys: standbyCount(brokers, options),
      operate,
      host,
    });
    const victim = (name: string): ReturnType<typeof victimOf> => victimOf(cluster, name);
    const groupName = { groupName: `${host?.layout.namePrefix ?? `flotilla-${process.pid}-`}run` };
    const faults = new Map([
      ...processFaults(victim, groupName),
      ...workerFaults(victim),
      ...dataFaults(cluster, operate, sites),
    ]);
    const add = (more: ReadonlyMap<string, FaultBuilder>): void => {
      for (const [name, builder] of more) faults.set(name, builder);
    };
    if (prepared.clocks) add(clockFaults(victim, clockOf));
    if (prepared.calls) add(callFaults(victim, failing));
    if (delays !== undefined) faults.set(lateRequestsFault, () => delays.fault);
    if (otherProgram !== undefined)
      add(buildFaults(victim, otherProgram, (name, program) => cluster.restart(name, program)));
    if (host !== undefined)
      add(diskFaults((name) => ({ victim: victim(name), disk: host.disk(name) }), groupName));
    add(await networkFaults(options, { cluster, relays, sites }, resources));
    return new LocalDeployment(options, {
      relays,
      slowdowns,
      cluster,
      faults,
      archive,
      sites,
      security,
      workers,
      operate,
      resources: resources.move(),
    });
  }

  get brokers(): readonly DeployedBroker[] {
    return this.#cluster.brokers
      .filter(({ name, group }) => this.#initialBrokers.has(name) && !this.#stoppedGroups.has(group))
      .map((broker) => this.#withAccess(broker));
  }

  get cluster(): LocalCluster {
    return this.#cluster;
  }

  get nameServers(): readonly string[] {
    return this.#cluster.namesrvAddresses;
  }

  get growth(): Growth | undefined {
    if (!this.#canGrow) return undefined;
    const brokers = this.#cluster.brokers
      .filter(({ name }) => !this.#initialBrokers.has(name))
      .map((broker) => this.#withAccess(broker));
    return { brokers, join: async () => this.#join() };
  }

  async createTopic({ name, type, queues, ofAllGroups = false }: NewTopic, host?: string): Promise<void> {
    const where = ofAllGroups && this.sharesTopics ? 'all' : host;
    await this.#cluster.createTopic({ name, type, queues }, where === undefined ? [] : [where]);
  }

  async stopGroup(name: string): Promise<void> {
    this.#stoppedGroups.add(name);
    for (const broker of this.#cluster.brokers)
      if (broker.group === name) await this.#cluster.kill(broker.name, 'SIGKILL');
  }

  async restore(): Promise<void> {
    for (const { name, running } of this.#cluster.namesrvs) if (!running) this.#cluster.restart(name);
    for (const { name, group, running } of this.#cluster.brokers) {
      if (running) await this.#cluster.kill(name, 'SIGCONT');
      else if (!this.#stoppedGroups.has(group)) this.#cluster.restart(name);
    }
  }

  async ready({ name, timeoutMs }: { readonly name?: string; readonly timeoutMs: number }): Promise<void> {
    const all = [...this.#cluster.namesrvs, ...this.brokers].map((each) => each.name);
    const names = name === undefined ? all : [name];
    await Promise.all(names.map(async (each) => this.#cluster.waitReady({ name: each, timeoutMs })));
  }

  async verifyWorkers(timeoutMs: number, faults: readonly string[]): Promise<void> {
    await this.#workers?.verify(() => this.#cluster.brokers, timeoutMs, faults);
  }

  async stopForDisks(): Promise<readonly { readonly name: string; readonly dataDir: string }[]> {
    await this.#cluster.stop();
    return this.#cluster.brokers;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#resources[Symbol.asyncDispose]();
  }

  async #join(): Promise<DeployedBroker> {
    const groups = new Set(this.#cluster.brokers.map(({ group }) => group));
    const broker = await this.#cluster.addBroker(`g${groups.size}`);
    await this.#cluster.waitReady({ name: broker.name });
    await this.archive?.waitForGroups([broker]);
    return this.#withAccess(broker);
  }

  #withAccess(broker: DeployedBroker): DeployedBroker {
    return { ...broker, ...this.security.admin };
  }
}

function networkOf(
  { host, usesRelays }: LocalDeploymentOptions,
  resources: ResourceStack,
): { readonly relays?: TcpRelays; readonly places: (name: string) => LocalPlace } {
  const places = host === undefined ? (): LocalPlace => ({}) : placesOn(host);
  if (usesRelays !== true) return { places };
  return {
    relays: resources.use(new TcpRelays()),
    places: (name) => ({ dataDir: places(name).dataDir, launch: host?.launch(clients) }),
  };
}

async function networkFaults(
  { host, seed }: LocalDeploymentOptions,
  { cluster, relays, sites }: Pick<LocalDeployment, 'cluster' | 'relays' | 'sites'>,
  resources: ResourceStack,
): Promise<ReadonlyMap<string, FaultBuilder>> {
  const names = cluster.brokers.map(({ name }) => name);
  if (relays !== undefined) return tcpFaults(relays, names);
  if (host === undefined) return new Map();
  const relay = resources.use(await PacketRelay.start(host.network, seed));
  await sites?.addLatency(relay);
  return new Map([...linkFaults(host), ...relayFaults(host, relay)]);
}

/** Creates the archive, the security features and the workers that the options ask for, and returns them with the brokers' configuration. */
async function configure(
  options: LocalDeploymentOptions,
  resources: ResourceStack,
): Promise<{
  readonly security: LocalSecurity;
  readonly archive: LocalArchive | undefined;
  readonly workers: LocalWorkers | undefined;
  readonly sets: readonly string[];
  readonly env: Readonly<Record<string, string>>;
}> {
  const { outDir, sabotage, restoreWindowMs, segmentBytes = defaultSegmentBytes } = options;
  const site = options.hasStandbys === true ? [`site=${homeSite}`] : [];
  const sets = [...(options.sets ?? []), `commitLog.segmentBytes=${segmentBytes}B`, ...site];
  const security = resources.use(await LocalSecurity.start(outDir, options, options.host?.layout));
  const workers =
    options.workers === undefined ? undefined : resources.use(new LocalWorkers(options.workers));
  const env = {
    ...security.serverEnv,
    ...workers?.env,
    // The default drain would outlast a fault.
    FLOTILLA_DRAIN_TIMEOUT: '500ms',
    // C34 expects the will of every broken connection, because an MQTT 3 client cannot see that a stop was planned.
    ...(options.mqtt === true && { FLOTILLA_MQTT__WILL_GRACE: '0s' }),
    FLOTILLA_TEST_POISON: '1',
    FLOTILLA_COMMIT_LOG__CACHE_BYTES: `${logCacheBytes}B`,
    ...(sabotage !== '' && { FLOTILLA_TEST_SABOTAGE: sabotage }),
  };
  if (restoreWindowMs === undefined) return { archive: undefined, security, workers, sets, env };
  const archive = await LocalArchive.create(outDir, restoreWindowMs, { sets, env });
  return { archive, security, workers, sets: [...sets, ...archive.sets], env };
}

/** @param from the build that the brokers run now, or undefined if they already run this one */
async function changeToOwnBuild(cluster: LocalCluster, from: string | undefined): Promise<void> {
  if (from === undefined) return;
  for (const { name } of cluster.brokers) {
    await cluster.kill(name, 'SIGTERM');
    cluster.restart(name);
    await cluster.waitReady({ name });
  }
}

/** Resumes all brokers and their workers on exit. Brokers shut down when this process ends, but a paused broker would not notice. */
export function continueAtExit(cluster: Pick<LocalCluster, 'brokers' | 'kill'>): Disposable {
  const resumeAll = (): void => {
    for (const { name, pid } of cluster.brokers) {
      void cluster.kill(name, 'SIGCONT');
      if (pid !== undefined) signalEach(workersOf(pid), 'SIGCONT');
    }
  };
  process.on('exit', resumeAll);
  return { [Symbol.dispose]: () => void process.off('exit', resumeAll) };
}

async function resetClocks(
  { brokers, groups, prepared, ...standbys }: LocalDeploymentOptions,
  clockOf: (name: string) => ShiftableClock,
): Promise<void> {
  if (!prepared.clocks) return;
  const count = groups * (brokers + standbyCount(brokers, standbys));
  for (let number = 0; number < count; number++) await clockOf(`broker-${number}`).shift(0);
}
