import type { Sabotage } from '../../src/config/types.ts';
import type { SecurityFeatures } from './deployment/local-security.ts';
import type { StandbyOptions } from './deployment/local-sites.ts';
import type { SkippedFault } from '../report/report-content.ts';
import type { FinalContext, Round } from './round.ts';

/** A setting that stops slow broker groups from redirecting sends, which check C28 requires. */
export const noRedirects = 'sends.avoid=off';

/** A sabotage that one check must detect in a run of another profile's faults. */
export interface Proof {
  readonly sabotage: Sabotage;
  readonly check: string;
  /** The counts of the check's result that must all be positive. @default none */
  readonly counts?: readonly string[];
  readonly profile: string;
  /** Options that the run needs to show the sabotage. They override `--duration`. */
  readonly options?: Readonly<Record<string, string>>;
}

/** The options on which a profile's selection depends. */
export interface ProfileChoices {
  readonly seed: number;
  readonly features?: readonly string[];
  readonly without: readonly string[];
  readonly brokers?: number;
  readonly groups?: number;
}

/** A set of fault rounds that a run executes in random order under load. */
export interface Profile {
  readonly name: string;
  readonly summary: string;
  /** The name of the default workload. */
  readonly workload: string;
  /** Whether the profile's checks understand only `workload` on a single broker group. @default false */
  readonly hasFixedSetup?: boolean;
  /** The default rate in messages per second. @default the workload's rate */
  readonly rate?: number;
  /** Returns the part of this profile that one run uses. @default the whole profile */
  readonly select?: (choices: ProfileChoices) => Profile;
  /** The features that `select` has chosen. */
  readonly features?: readonly string[];
  /** The default number of broker groups. @default what the rounds need */
  readonly groups?: number;
  readonly rounds: readonly Round[];
  /** The rounds that `skipRounds` has removed. @default none */
  readonly skipped?: readonly SkippedFault[];
  /** The default for `--duration`, in seconds. @default 120 */
  readonly duration?: number;
  /** Records further observations after the brokers have been read and stopped. */
  readonly afterShutdown?: (context: FinalContext) => Promise<void>;
  /** The sabotage that the profile must detect. @default no-dedup, which stores retried sends again */
  readonly notices?: Sabotage;
  /** Replaces `notices` if the workload's checks have their own sabotages. */
  readonly proofs?: readonly Proof[];
  /** Maximum time without an acknowledged send, in ms (C18). */
  readonly maxUnavailableMs: number;
  /** The pause before a round: its minimum and its maximum random addition, in ms. */
  readonly pauseMs: readonly [number, number];
  /** The configuration of a cluster that is started for this profile. */
  readonly cluster?: SecurityFeatures &
    StandbyOptions & {
      /** `KEY=VALUE` settings for every broker. */
      readonly sets: readonly string[];
      readonly segmentBytes?: number;
      /** The number of gateway workers per broker. @default none */
      readonly workers?: number;
      /** If set, the brokers have an archive with this restore window. */
      readonly restoreWindowMs?: number;
    };
  /** Whether TCP relays inject the network faults, even if the kernel could. @default false */
  readonly usesRelays?: boolean;
  /** The size of each broker's disk image. @default 512 MiB */
  readonly diskBytes?: number;
  /** Whether to skip and report rounds that this host does not support, instead of failing. @default false */
  readonly skipsUnsupported?: boolean;
}
