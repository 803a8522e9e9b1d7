import type { LocalCluster } from '../../../src/local-cluster/local-cluster.ts';
import type { RunRandom } from '../../history/random.ts';
import { HostError } from '../../host/exec.ts';
import type { Fault } from '../../host/fault.ts';
import type { Slowdowns } from '../../host/slow/slowdowns.ts';
import type { TcpRelays } from '../../host/tcp/relays.ts';
import type { TopicConfig } from '../../../src/model/topics.ts';
import type { Access } from './access.ts';
import type { LocalArchive } from './local-archive.ts';
import type { LocalAuth } from './local-auth.ts';
import type { LocalSecurity } from './local-security.ts';
import type { LocalSites } from './local-sites.ts';
import type { Operate } from './operator.ts';

/** A broker as clients see it. */
export interface DeployedBroker extends Access {
  readonly name: string;
  readonly clientAddress: string;
  /** Undefined if the broker does not listen for MQTT clients. */
  readonly mqttAddress?: string | undefined;
  /** Undefined if the broker does not listen for AMQP clients. */
  readonly amqpAddress?: string | undefined;
  /** Undefined if the broker does not listen for STOMP clients. */
  readonly stompAddress?: string | undefined;
  /** Undefined if the broker's files are not accessible. */
  readonly dataDir?: string;
  /** The name of the broker group. @default all brokers are in one group */
  readonly group?: string;
}

/** The roles of the brokers in a fault. */
export interface FaultTargets {
  readonly victim: string;
  /** All other brokers, in random order. */
  readonly others: readonly string[];
  /** Leader when the fault begins. */
  readonly leader: string;
  readonly random: RunRandom;
}

export type FaultBuilder = (targets: FaultTargets) => Fault;

export interface NewTopic extends Pick<TopicConfig, 'name' | 'type'> {
  /** Number of queues in each broker group. */
  readonly queues: number;
  /** Whether to spread the topic across all broker groups. @default false */
  readonly ofAllGroups?: boolean;
}

/** Broker groups that join the cluster during the run, and may leave it again. */
export interface Growth {
  /** The brokers that have joined. No client uses them as its initial address. */
  readonly brokers: readonly DeployedBroker[];
  /** Starts a new broker group with a single broker. */
  join(): Promise<DeployedBroker>;
}

/** The cluster under test, which is either started for the run or already exists. */
export interface Deployment extends AsyncDisposable {
  /** The brokers that existed at the start of the run. */
  readonly brokers: readonly DeployedBroker[];
  /** The addresses of the NameServers, if they are known. */
  readonly nameServers?: readonly string[];
  /** Whether other clients also write to the cluster, so that its log keeps growing. */
  readonly isShared: boolean;
  /** Whether topics with `ofAllGroups` are spread across several broker groups. @default false */
  readonly sharesTopics?: boolean;
  /** Faults whose effect cannot be measured here. @default none */
  readonly unmeasuredFaults?: readonly string[];
  /** Undefined if broker groups cannot join. */
  readonly growth?: Growth | undefined;
  /** Undefined if the brokers have no archive that the harness controls. */
  readonly archive?: LocalArchive | undefined;
  /** Undefined if the cluster has no standby site that the harness controls. */
  readonly sites?: LocalSites | undefined;
  /** Undefined if the cluster has no token issuer that the harness controls. */
  readonly auth?: LocalAuth | undefined;
  /** Undefined if the harness did not start the cluster. */
  readonly operate?: Operate;
  /** Undefined if the harness did not start the cluster. */
  readonly security?: LocalSecurity;
  /** The processes of the cluster. Undefined if the harness did not start them. */
  readonly cluster?: LocalCluster;
  /** Undefined if the cluster's traffic does not pass through the harness. */
  readonly relays?: TcpRelays | undefined;
  /** Undefined if the servers cannot simulate slow infrastructure. */
  readonly slowdowns?: Slowdowns | undefined;
  /** The supported faults, by name. */
  readonly faults: ReadonlyMap<string, FaultBuilder>;
  /** @param host the broker group of the topic. By default, the cluster chooses. */
  createTopic(topic: NewTopic, host?: string): Promise<void>;
  /** Stops a decommissioned broker group, and removes it from `brokers`. Undefined if the cluster outlives the run. */
  stopGroup?(name: string): Promise<void>;
  /** Restarts stopped processes and resumes paused brokers. Does not wait until they are ready. */
  restore(): Promise<void>;
  /**
   * Waits until the named broker, or every initial broker, is ready.
   * @throws if a broker times out or has exited
   */
  ready(options: { readonly name?: string; readonly timeoutMs: number }): Promise<void>;
  /**
   * Waits until every running broker has all of its gateway workers. Undefined if the harness did not start the cluster.
   * @param faults the faults since the previous call
   * @throws if a worker is missing, has ended without a fault, or has outlived its broker
   */
  verifyWorkers?(timeoutMs: number, faults: readonly string[]): Promise<void>;
  /**
   * Shuts down all brokers.
   * @returns their data directories, or undefined if the disks are not accessible, in which case the brokers keep running
   */
  stopForDisks(): Promise<readonly { readonly name: string; readonly dataDir: string }[] | undefined>;
}

/** Returns whether an initial broker group is still part of the deployment. */
export function isGroupRunning({ brokers }: Deployment, name: string | undefined): boolean {
  return brokers.some(({ group }) => group === name);
}

/** @throws HostError if the broker's files are not accessible */
export function brokerWithFiles(
  { brokers }: Deployment,
  name: string,
): DeployedBroker & { readonly dataDir: string } {
  const broker = brokers.find((each) => each.name === name);
  if (broker?.dataDir === undefined) throw new HostError(`the files of ${name} are not accessible`);
  return { ...broker, dataDir: broker.dataDir };
}
