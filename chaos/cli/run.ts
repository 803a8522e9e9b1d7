import { join } from 'node:path';
import { FlotillaError } from '../../src/errors/flotilla-error.ts';
import { ChaosHost } from '../host/chaos-host.ts';
import { runOnHost } from '../host/cluster-on-host.ts';
import { freePrefix } from '../host/run-lock.ts';
import { ci } from '../live/app/ci-profile.ts';
import { standbyCount } from '../live/deployment/local-sites.ts';
import { LocalDeployment } from '../live/deployment/local.ts';
import type { Profile } from '../live/profile.ts';
import { RunView } from '../live/view/run-view.ts';
import type { WorkloadKind } from '../live/workloads/workload.ts';
import { workloadNamed } from '../live/workloads/workloads.ts';
import { applicationOf } from './application.ts';
import { executeRun, exitCodes } from './execute-run.ts';
import { probeHost, supportOf } from './fault-support.ts';
import { onInterrupt } from './interrupt.ts';
import { requireClientLibraries } from './libraries.ts';
import { argumentsOf, type GroupSize, type RunFlags } from './options.ts';
import { otherBuildFault, otherProgramOf } from './other-build.ts';
import { outDirOf } from './out-dir.ts';
import { durationOf, preparationsOf, needsHost, profileOf, sized } from './plan.ts';

/**
 * Runs a profile, with separate network namespaces and disk images if its faults need them.
 * @returns the exit code
 */
export async function runCommand(flags: RunFlags): Promise<number> {
  const own = flags.otherBuild === undefined ? [] : [otherBuildFault];
  const { profile, ...size } = sized(profileOf(flags, own), flags);
  const otherProgram = otherProgramOf(profile, flags.otherBuild);
  const workload = workloadOf(flags, profile);
  if (flags.onHost !== undefined) return perform(flags, { profile, workload, ...size, otherProgram });
  await requireClientLibraries(profile);
  const outDir = await outDirOf(flags);
  console.log(`profile ${profile.name}: ${profile.summary}`);
  if (profile.features === undefined) console.log(`workload ${workload.name}: ${workload.summary}`);
  console.log(`seed ${flags.seed}, ${durationOf(flags, profile)} s, output in ${outDir}`);
  const { network, lacking } = supportOf(profile, await probeHost([profile]));
  if (network === 'relays') console.log('TCP relays inject the network faults');
  for (const [fault, why] of lacking) console.log(`this machine cannot inject ${fault}: ${why}`);
  if (lacking.size > 0 && profile.skipsUnsupported !== true) return exitCodes['invalid run'];
  const without = [...flags.without, ...lacking.keys()];
  const reasons = Object.fromEntries(lacking);
  const { profile: possible } = sized(profileOf({ ...flags, without, network, lacking: reasons }, own), size);
  if (possible.rounds.length === 0 && profile.name !== ci.name) {
    console.log(`this machine cannot inject any fault of ${profile.name}`);
    return exitCodes['invalid run'];
  }
  if (possible.features !== undefined) console.log(`features ${possible.features.join()}`);
  const plan = { profile: possible, workload: workloadOf(flags, possible), ...size, otherProgram };
  if (!needsHost(possible)) return perform({ ...flags, out: outDir }, plan);
  const prefix = await freePrefix();
  const decided = {
    'on-host': prefix,
    out: outDir,
    seed: flags.seed,
    without: without.join(),
    lacking: JSON.stringify(reasons),
    network,
  };
  const command = [...process.execArgv, ...process.argv.slice(1), ...argumentsOf(decided)];
  const host = hostOf(prefix, plan);
  return runOnHost(host, [process.execPath, ...command], possible);
}

/** @throws FlotillaError USAGE */
export function workloadOf(flags: RunFlags, profile: Profile): WorkloadKind {
  const name = flags.workload ?? profile.workload;
  const workload = workloadNamed(name);
  if (profile.hasFixedSetup === true && name !== profile.workload)
    throw new FlotillaError(
      'USAGE',
      `${profile.name} needs the workload ${profile.workload}; omit --workload`,
    );
  return workload;
}

function hostOf(prefix: string, { profile, brokers, groups }: Plan): ChaosHost {
  const members = brokers + standbyCount(brokers, profile.cluster);
  return new ChaosHost(
    prefix,
    Array.from({ length: groups * members }, (_, number) => `broker-${number}`),
  );
}

interface Plan {
  readonly profile: Profile;
  readonly workload: WorkloadKind;
  readonly brokers: GroupSize;
  /** Number of broker groups. */
  readonly groups: number;
  readonly otherProgram: string | undefined;
}

async function perform(flags: RunFlags, plan: Plan): Promise<number> {
  const { profile, workload, brokers, groups, otherProgram } = plan;
  const { seed, durability, sabotage, onHost, out: outDir = '' } = flags;
  using view = new RunView(process.stdout, durationOf(flags, profile) * 1000);
  const interrupt = new AbortController();
  using _interrupts = onInterrupt((times) => {
    if (times > 1) process.exit(130);
    view.line(
      'interrupted: no more faults; healing and checking the result (Ctrl-C again: exit immediately)',
    );
    interrupt.abort();
  });
  const host = onHost === undefined ? undefined : hostOf(onHost, plan);
  const prepared = preparationsOf(profile);
  const setUp = { brokers, groups, durability, sabotage, outDir, seed, host, prepared, otherProgram };
  const { application, needs } = applicationOf(flags, outDir);
  view.showsMessages = application === undefined;
  const { usesRelays = false } = profile;
  const runPlan = {
    application,
    profile,
    workload,
    deploy: async () =>
      LocalDeployment.start({ ...setUp, ...profile.cluster, ...workload.fronts, ...needs, usesRelays }),
    run: '',
    settings: {
      brokers,
      ...(groups === 1 ? {} : { groups }),
      durability,
      ...(usesRelays && { network: 'TCP relays' }),
      ...(sabotage === '' ? {} : { sabotage }),
    },
    outDir,
    signal: interrupt.signal,
  };
  const { report } = await executeRun(flags, runPlan, view);
  if (report.verdict === 'violated') await host?.keepDisks(join(outDir, 'data'));
  return exitCodes[report.verdict];
}
