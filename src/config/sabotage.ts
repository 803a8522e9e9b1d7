import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Sabotage } from './types.ts';

/** The bugs that clients of the gRPC protocols can detect. */
export const grpcSabotageKinds = [
  'ack-early',
  'no-fsync',
  'quorum-1',
  'commit-early',
  'no-dedup',
  'forget-pack-key',
  'pack-count-off-by-one',
] as const satisfies readonly Sabotage[];

/** The bugs that a simulated year detects. */
export const retentionSabotageKinds = [
  'drop-before-sync',
  'hold-floor',
  'keep-queue-files',
  'keep-expired-sessions',
  'leak-holders',
  'silent-discards',
] as const satisfies readonly Sabotage[];

/** The bugs that runs with an archive detect. */
export const archiveSabotageKinds = [
  'delete-by-current-state',
  'head-passes-hole',
  'archive-id-is-epoch',
] as const satisfies readonly Sabotage[];

export const sabotageKinds: readonly Sabotage[] = [
  ...grpcSabotageKinds,
  ...retentionSabotageKinds,
  ...archiveSabotageKinds,
  'redrive-to-all',
  'hide-gaps',
  'ack-wrong-offset',
  'resume-at-end',
  'drop-retries',
  'forget-locks',
  'forget-filters',
  'forget-disk-counters',
  'mark-ahead',
  'release-early',
  'ignore-epochs',
  'skip-retain',
  'keep-dead-holders',
  'unchecked-leases',
  'ignore-limits',
  'charge-bystanders',
  'retry-running-jobs',
  'no-change-ids',
  'discard-stored',
  'ignore-token-expiry',
];

/**
 * Reads the deliberate bugs that a test has enabled through `FLOTILLA_TEST_SABOTAGE`. There is no equivalent configuration key or
 * flag, so that an operator cannot enable these bugs by accident.
 */
export function readSabotage(env: Readonly<Record<string, string | undefined>>): readonly Sabotage[] {
  const words = (env['FLOTILLA_TEST_SABOTAGE'] ?? '').split(',').filter((word) => word !== '');
  return words.map((word) => {
    const kind = sabotageKinds.find((candidate) => candidate === word);
    if (kind !== undefined) return kind;
    throw new FlotillaError(
      'CONFIG_INVALID',
      `environment FLOTILLA_TEST_SABOTAGE: unknown fault "${word}", expected one of ${sabotageKinds.join(', ')}`,
    );
  });
}
