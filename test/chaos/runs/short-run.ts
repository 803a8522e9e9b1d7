import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { LocalDeployment, type LocalDeploymentOptions } from '../../../chaos/live/deployment/local.ts';
import type { Profile } from '../../../chaos/live/profile.ts';
import { profiles } from '../../../chaos/live/profiles.ts';
import { runProfile, type RunResult } from '../../../chaos/live/run.ts';
import type { WorkloadKind } from '../../../chaos/live/workloads/workload.ts';
import { seconds } from '../../../chaos/report/format.ts';
import { seed } from '../../support/seed.ts';

interface Plan {
  /** The name of a built-in profile, or a custom profile. @default kill-leader */
  readonly profile?: string | Profile;
  readonly workload: WorkloadKind;
  readonly durationMs: number;
  /** The run continues until this many faults took effect. @default 1 */
  readonly minFaults?: number;
  readonly rate: number;
  readonly cluster?: Partial<
    Pick<
      LocalDeploymentOptions,
      'brokers' | 'groups' | 'segmentBytes' | 'sets' | 'restoreWindowMs' | 'hasIssuer'
    >
  >;
}

/**
 * Runs a profile briefly and asserts that the run is valid. The caller removes the folder. After a failure the folder is kept,
 * because it holds the history.
 */
export async function survive(
  t: ExecutionContext,
  { profile: wanted = 'kill-leader', minFaults = 1, cluster, ...plan }: Plan,
): Promise<RunResult & { readonly outDir: string }> {
  t.timeout(240_000);
  t.log(`TEST_SEED=${seed}`);
  const outDir = await mkdtemp(join(tmpdir(), `flotilla-${plan.workload.name}-`));
  const profile = typeof wanted === 'string' ? profiles.find(({ name }) => name === wanted) : wanted;
  if (profile === undefined) throw new Error('no such profile');
  const startedMs = performance.now();
  const log = (line: string): void => t.log(`[${seconds(performance.now() - startedMs)}] ${line}`);
  const result = await runProfile({
    ...plan,
    profile,
    deploy: async () =>
      LocalDeployment.start({
        brokers: 3,
        groups: 1,
        durability: 'fsync',
        sabotage: '',
        outDir,
        seed,
        prepared: { clocks: false, calls: false },
        ...plan.workload.fronts,
        ...cluster,
      }),
    seed,
    run: '',
    outDir,
    minFaults,
    settings: {},
    log,
    signal: new AbortController().signal,
  });
  const { verdict, reasons, results } = result.report;
  const broken = results.flatMap(({ id, violations }) => violations.map(({ text }) => `${id} ${text}`));
  t.is(verdict, 'valid', [...reasons, ...broken, outDir].join('\n'));
  return { ...result, outDir };
}
