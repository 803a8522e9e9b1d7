import type { OutputOptions } from '../shared/format.ts';
import type { ClusterOptions } from '../shared/options.ts';

/** The options of all steps. Each step defines only those that apply to it. */
export interface MigrateOptions extends ClusterOptions, OutputOptions {
  readonly from: readonly string[];
  readonly fromCluster?: readonly string[];
  readonly fromCredentials?: string;
  readonly fromCa?: string;
  readonly topic?: readonly string[];
  readonly ignoreGroup?: readonly string[];
  readonly groups?: readonly string[];
  readonly ordered?: readonly string[];
  readonly all?: boolean;
  readonly placeholders?: boolean;
}
