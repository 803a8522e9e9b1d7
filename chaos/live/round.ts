import { AdminClient } from '../../src/client/admin/admin-client.ts';
import { plainDialer } from '../../src/net/dialer.ts';
import type { Family } from '../history/families.ts';
import type { Fault } from '../host/fault.ts';
import type { RunRandom } from '../history/random.ts';
import type { HistoryProcess, HistoryRecorder } from '../history/recorder.ts';
import type { Application } from './app/application.ts';
import type { FaultTargets, Deployment } from './deployment/deployment.ts';
import type { FailoverMeter } from './watch/failover.ts';
import type { GroupWatch } from './watch/group-watch.ts';
import type { RunLedger } from './watch/ledger.ts';
import type { Probe } from './watch/probe.ts';
import type { Workload } from './workloads/workload.ts';

/** The context in which a round runs. */
export interface RoundContext {
  readonly deployment: Deployment;
  /** The user's commands, in the profile `ci`. */
  readonly application?: Application | undefined;
  /** All running broker groups. `probe` and `meter` belong to the one that the round targets. */
  readonly groups: readonly GroupWatch[];
  readonly probe: Pick<Probe, 'names' | 'status' | 'transferLeader'>;
  readonly random: RunRandom;
  readonly load: Pick<Workload, 'burst' | 'probe' | 'keepTopics'>;
  readonly meter: FailoverMeter;
  readonly recorder: HistoryRecorder;
  readonly ledger: Pick<RunLedger, 'lost'>;
  /** When the load began, in ms since 1970. */
  readonly loadStartMs: number;
  /** The times from restart to readiness of killed processes, in ms. */
  readonly readyTimes: number[];
  readonly log: (line: string) => void;
}

/** The part of a round's context that remains after the brokers have stopped. */
export type FinalContext = Pick<
  RoundContext,
  'deployment' | 'groups' | 'random' | 'recorder' | 'loadStartMs' | 'log'
>;

export type DeploymentFeature =
  | 'tls'
  | 'users'
  | 'tokens'
  | 'archive'
  | 'standbys'
  | 'two-groups'
  | 'lanes'
  | 'workers'
  | 'small-disks'
  | 'small-limits';

/** One disruption, from its injection until the cluster has recovered. */
export interface Round {
  readonly name: string;
  readonly family: Family;
  /** Names of the faults that the deployment must offer. */
  readonly needs: readonly string[];
  /** Whether the round accesses the brokers' files, so that a run against an existing cluster skips it. @default false */
  readonly needsFiles?: boolean;
  /** Minimum size of the broker group. @default 1 */
  readonly brokersMin?: number;
  /** Minimum number of broker groups. @default 1 */
  readonly groupsMin?: number;
  /** Whether the round also moves topics that are on a single broker group. @default false */
  readonly movesEveryTopic?: boolean;
  /** Whether the round needs topics that are already spread across broker groups. @default false */
  readonly needsSharedTopics?: boolean;
  /** Whether the round removes the broker group of the colocated topics. It runs once, after a third of the duration. @default false */
  readonly removesHost?: boolean;
  /** The optional parts of a deployment that the round needs. @default none */
  readonly requires?: readonly DeploymentFeature[];
  /** The `flotilla` commands that the round runs, such as `cluster balance`. @default none */
  readonly commands?: readonly string[];
  /** The round's frequency relative to other rounds. @default 1 */
  readonly weight?: number;
  run(context: RoundContext): Promise<void>;
}

const defaultSettleMs = 20_000;
const replayMs = 70_000;

/** Timeout for anything that a healthy majority must complete. Read it when a wait begins, because `setRecoveryLimit` changes it. */
export let settleMs = defaultSettleMs;
/** Timeout for a broker to recover its entries. */
export let recoveryMs = settleMs + replayMs;

/** Extends the timeouts of this process to `--recovery-limit`. They never fall below their defaults. */
export function setRecoveryLimit(limitMs: number): void {
  settleMs = Math.max(defaultSettleMs, limitMs);
  recoveryMs = settleMs + replayMs;
}

/** Creates an admin client for operator commands. */
export function adminOf({ deployment: { brokers } }: Pick<RoundContext, 'deployment'>): AdminClient {
  const [{ dialer = plainDialer } = {}] = brokers;
  const addresses = brokers.map(({ clientAddress }) => clientAddress);
  return new AdminClient({ addresses, dialer, timeoutMs: settleMs });
}

/** Records the start of a fault. Use the returned process to record its end. */
export function beginFault(
  { recorder }: Pick<RoundContext, 'recorder'>,
  {
    name,
    family,
    hits,
  }: { readonly name: string; readonly family: Family; readonly hits: readonly string[] },
): HistoryProcess {
  const nemesis = recorder.process('nemesis');
  nemesis.begin('nemesis', { v: [name], kind: family, node: hits.join(', ') });
  return nemesis;
}

/** @throws Error when the deployment does not offer the fault */
export function faultFor(
  { deployment }: Pick<RoundContext, 'deployment'>,
  name: string,
  targets: FaultTargets,
): Fault {
  const builder = deployment.faults.get(name);
  if (builder === undefined) throw new Error(`this deployment does not support the fault ${name}`);
  return builder(targets);
}

/** Creates a fault that affects one broker. */
export function faultOn(context: RoundContext, name: string, victim: string): Fault {
  return faultFor(context, name, { victim, others: [], leader: victim, random: context.random });
}
