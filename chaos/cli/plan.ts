import { FlotillaError } from '../../src/errors/flotilla-error.ts';
import { familyOf, faultNeeds, type FaultName, type Need } from '../host/catalog.ts';
import { killApp } from '../live/app/app-rounds.ts';
import { appFaults, ci } from '../live/app/ci-profile.ts';
import type { Preparations } from '../live/deployment/local.ts';
import type { Profile } from '../live/profile.ts';
import { profiles } from '../live/profiles.ts';
import type { Round } from '../live/round.ts';
import { faultRound } from '../live/rounds/fault-round.ts';
import type { VictimRole } from '../live/rounds/inject-and-heal.ts';
import { skipRounds } from '../live/skip-rounds.ts';
import type { GroupSize, RunFlags } from './options.ts';
import { lateRequestsFault } from '../live/faults/late-requests.ts';
import { hostNamesNeed, slowdownsNeed } from '../live/overload/slow-infrastructure.ts';

const targets: readonly VictimRole[] = ['leader', 'follower', 'anyone'];

/**
 * The profile from `--profile`, or one with the faults from `--faults`.
 * @param own faults that are defined in the target file
 * @throws FlotillaError USAGE
 */
export function profileOf(flags: RunFlags, own: readonly string[] = []): Profile {
  const { profile: name, faults, without, network, app, lacking = {} } = flags;
  const profile = selectedProfile(flags);
  for (const each of without) faultNamed(each, profile === ci ? appFaults : own);
  if (network === 'relays' && hasSiteLatency(profile))
    throw new FlotillaError('USAGE', `${name} needs network namespaces; omit --network`);
  const chosen = faults === undefined ? withOwn(profile, own) : ofFaults(profile, faults, own);
  const reasonFor = (fault: string): string =>
    fault in lacking
      ? `this machine cannot inject ${fault} (${lacking[fault]})`
      : `--without excludes ${fault}`;
  return skipRounds({ ...chosen, ...(network === 'relays' && { usesRelays: true }) }, ({ needs }) => [
    ...needs.filter((need) => without.includes(need)).map(reasonFor),
    ...(app === undefined && needs.includes(killApp.name) ? ['it needs a service (--app)'] : []),
  ]);
}

function selectedProfile(flags: RunFlags): Profile {
  const profile = profiles.find(({ name }) => name === flags.profile);
  if (profile === undefined) throw new FlotillaError('USAGE', `unknown profile ${flags.profile}`);
  if (profile.select === undefined) {
    if (flags.features !== undefined)
      throw new FlotillaError('USAGE', '--features needs --profile everything');
    return profile;
  }
  if ((flags.target ?? flags.workload ?? flags.faults) !== undefined)
    throw new FlotillaError(
      'USAGE',
      `${profile.name} selects its own cluster, workloads and faults; use --features instead of --target, --workload or --faults`,
    );
  return profile.select(flags);
}

/** Returns whether the brokers of two equal sites are a round trip apart, which needs the packet relay. */
export function hasSiteLatency({ cluster }: Profile): boolean {
  return cluster?.hasStandbys === true && cluster.standbysPerGroup === undefined;
}

/** Returns the duration of a run, in seconds. */
export function durationOf({ duration }: RunFlags, profile: Profile): number {
  return duration ?? profile.duration ?? 120;
}

function withOwn(profile: Profile, own: readonly string[]): Profile {
  if (profile.skipsUnsupported !== true) return profile;
  return { ...profile, rounds: [...profile.rounds, ...own.map((fault) => faultRound(fault))] };
}

function ofFaults(
  { pauseMs, workload }: Profile,
  faults: readonly string[],
  own: readonly string[],
): Profile {
  const rounds = faults.map((each) => roundNamed(each, own));
  if (rounds.length === 0) throw new FlotillaError('USAGE', '--faults is empty');
  const summary = rounds.map((round) => round.name).join(', ');
  return { name: 'faults', summary, workload, rounds, pauseMs, maxUnavailableMs: 30_000 };
}

/**
 * Restricts the profile to the faults that a target cluster offers.
 * @throws FlotillaError USAGE that lists the missing faults
 */
export function profileOn(
  flags: RunFlags,
  { offered, brokers }: { readonly offered: readonly string[]; readonly brokers: number },
): Profile {
  const profile = profileOf(
    flags,
    offered.filter((fault) => !isFault(fault)),
  );
  const { restoreWindowMs, hasStandbys, hasTls, hasUsers, hasIssuer } = profile.cluster ?? {};
  if (restoreWindowMs !== undefined || [hasStandbys, hasTls, hasUsers, hasIssuer].includes(true))
    throw new FlotillaError(
      'USAGE',
      `${profile.name} needs a cluster that the harness starts; omit --target`,
    );
  const lacks = ({ needs, brokersMin = 1, groupsMin = 1 }: Round): readonly string[] => [
    ...needs.filter((fault) => !offered.includes(fault)).map((fault) => `the fault ${fault}`),
    ...(brokers < brokersMin ? [`${brokersMin} brokers`] : []),
    ...(groupsMin > 1 ? [`${groupsMin} broker groups`] : []),
  ];
  const missing = new Set(profile.rounds.flatMap(lacks));
  const possible = skipRounds(profile, (round) => [
    ...lacks(round).map((what) => `the target lacks ${what}`),
    ...(round.needsFiles === true ? ["it needs access to the brokers' files"] : []),
  ]);
  if (possible.rounds.length === 0 || (missing.size > 0 && profile.skipsUnsupported !== true))
    throw new FlotillaError(
      'USAGE',
      `${profile.name} needs features that the target lacks: ${[...missing].join(', ')}`,
    );
  return possible;
}

function roundNamed(text: string, own: readonly string[]): Round {
  const [name = '', who] = text.split(':');
  const fault = faultNamed(name, own);
  if (who === undefined) return faultRound(fault);
  const hits = targets.find((each) => each === who);
  if (hits === undefined)
    throw new FlotillaError('USAGE', `${text}: expected ${targets.join(', ')} instead of "${who}"`);
  return faultRound(fault, { hits });
}

function faultNamed(name: string, own: readonly string[]): string {
  if (isFault(name) || own.includes(name)) return name;
  const known = [...Object.keys(faultNeeds), ...own].join(', ');
  throw new FlotillaError('USAGE', `unknown fault "${name}", expected one of ${known}`);
}

function isFault(name: string): name is FaultName {
  return Object.hasOwn(faultNeeds, name);
}

/** The faults of a profile that the harness can inject itself. */
export function faultsOf({ rounds }: Profile): readonly FaultName[] {
  return rounds.flatMap(({ needs }) => needs.filter(isFault));
}

/** The faults of a profile that depend on the machine's capabilities. */
export function hostFaultsOf(profile: Profile): readonly FaultName[] {
  return faultsOf(profile).filter((fault) => profile.usesRelays !== true || familyOf(fault) !== 'network');
}

/** Brokers in each broker group, and how many groups there are. */
interface ClusterSize {
  readonly brokers: GroupSize;
  readonly groups: number;
}

/**
 * Returns the cluster size for a profile, and the profile with the rounds that fit that size. Rounds are dropped only if the
 * profile sets `skipsUnsupported`.
 * @throws FlotillaError USAGE if the profile needs a larger cluster than `requested`
 */
export function sized(
  profile: Profile,
  requested: Partial<ClusterSize>,
): ClusterSize & { readonly profile: Profile } {
  const { name, rounds, skipsUnsupported = false } = profile;
  const least = Math.max(...rounds.map(({ brokersMin = 1 }) => brokersMin));
  const leastGroups = Math.max(...rounds.map(({ groupsMin = 1 }) => groupsMin));
  const brokers = requested.brokers ?? (least > 3 && !skipsUnsupported ? 5 : 3);
  const groups = requested.groups ?? profile.groups ?? (skipsUnsupported ? 1 : leastGroups);
  if (brokers < least && !skipsUnsupported)
    throw new FlotillaError('USAGE', `${name} needs ${least} brokers`);
  if (groups < leastGroups && !skipsUnsupported)
    throw new FlotillaError('USAGE', `${name} needs ${leastGroups} broker groups (--groups ${leastGroups})`);
  requireSetup(profile, groups);
  const lacks = ({ brokersMin = 1, groupsMin = 1 }: Round): readonly string[] => [
    ...(brokers < brokersMin ? [`it needs at least ${brokersMin} brokers (--brokers)`] : []),
    ...(groups < groupsMin ? [`it needs at least ${groupsMin} broker groups (--groups)`] : []),
  ];
  return { profile: skipRounds(profile, lacks), brokers, groups };
}

function requireSetup({ name, hasFixedSetup = false }: Profile, groups: number): void {
  if (hasFixedSetup && groups > 1)
    throw new FlotillaError('USAGE', `${name} needs a single broker group; omit --groups`);
}

function needsOf(profile: Profile): ReadonlySet<Need> {
  return new Set(hostFaultsOf(profile).flatMap((fault) => [...faultNeeds[fault]]));
}

/** Returns whether the brokers need their own network namespaces or disk images. */
export function needsHost(profile: Profile): boolean {
  const needs = needsOf(profile);
  return needs.has('namespaces') || needs.has('disk-images');
}

/** How brokers must be started for the faults of a profile. */
export function preparationsOf(profile: Profile): Preparations {
  const needs = needsOf(profile);
  const isNeeded = (need: string): boolean => profile.rounds.some((round) => round.needs.includes(need));
  return {
    clocks: needs.has('shifted-clock'),
    calls: needs.has('failing-calls'),
    ...(isNeeded(lateRequestsFault) && { lateRequests: true }),
    ...(isNeeded(slowdownsNeed) && { slowdowns: true }),
    ...(isNeeded(hostNamesNeed) && { hostNames: true }),
  };
}
