import type { RocketMqSetup } from '../rocketmq/rocketmq-cluster.ts';
import type { CaseResult } from './result.ts';
import type { Rig } from './rig.ts';

/** What a case receives in addition to the cluster. */
export interface CaseContext {
  readonly log: (line: string) => void;
  /** Aborts when the user interrupts the benchmark, which then deletes its data without waiting for the case. */
  readonly signal: AbortSignal;
  /** The results of the cases that have already run. */
  readonly earlier: readonly CaseResult[];
  /** How much disk space a case may fill with messages and their indexes. */
  readonly diskBytes: number;
  /** How many delayed messages a case may keep pending. */
  readonly delays: number;
  /** The minimum size of the backlog that the official Java clients read. */
  readonly backlogBytes: number;
  /** The RocketMQ setups to compare with. */
  readonly rocketMqSetups: readonly RocketMqSetup[];
  /** The names of the loads that the overload, cores, classic and rocketmq cases run. Undefined selects all. */
  readonly loads: readonly string[] | undefined;
  /** What the overload case offers, as ascending multiples of the capacity. */
  readonly factors: readonly number[];
  /** The numbers of gateway workers that the cores case compares. */
  readonly workers: readonly number[] | undefined;
  /** A built checkout whose brokers are the baseline of the cores case. */
  readonly baselineDir: string | undefined;
  /** The share of a core that each main thread gets in the cores case. */
  readonly quotaPercent: number | undefined;
  /** The environment for brokers that a case starts itself, so that `--profile-dir` applies to them. */
  readonly brokerEnv: Readonly<Record<string, string>>;
}

/** A benchmark that produces one or more rows of the result table. */
export interface BenchCase {
  /** The name that selects the case in `--only`. */
  readonly name: string;
  readonly title: string;
  /**
   * Whether the case runs only if `--only` names it, because it takes a long time or needs much disk space.
   * @default false
   */
  readonly onDemand?: boolean;
  /**
   * Whether the case needs no warm-up of the shared brokers, because it measures fresh brokers or starts its own.
   * @default false
   */
  readonly skipsWarmUp?: boolean;
  /**
   * Whether the case sends nothing to the shared brokers, which then need no gateway workers.
   * @default false
   */
  readonly startsOwnBrokers?: boolean;
  run(rig: Rig, context: CaseContext): Promise<readonly CaseResult[]>;
}
