import { z } from 'zod';
import type { Sources } from '../../config/resolve.ts';

const OPTIONS = z.looseObject({
  config: z.string().optional(),
  set: z.array(z.string()).optional(),
  untilStdinEnds: z.boolean(),
});

/** Maps each command-line option, by its camel-case name in Commander, to the configuration key that the option sets. */
const KEYS: ReadonlyMap<string, string> = new Map([
  ['cluster', 'cluster'],
  ['adminListen', 'adminListen'],
  ['logLevel', 'log.level'],
  ['group', 'group'],
  ['name', 'name'],
  ['dataDir', 'dataDir'],
  ['listen', 'listen'],
  ['peerListen', 'peerListen'],
  ['member', 'members'],
  ['namesrv', 'namesrv'],
  ['rehearsal', 'rehearsal'],
]);

export function serviceSources(options: Record<string, unknown>): {
  sources: Sources;
  untilStdinEnds: boolean;
  /**
   * Receives the warnings that arise while the configuration is resolved. The caller logs them later, once it has created the
   * logger.
   */
  warnings: readonly string[];
} {
  const { config, set, untilStdinEnds, ...rest } = OPTIONS.parse(options);
  const flags: Record<string, unknown> = {};
  for (const [option, value] of Object.entries(rest)) {
    const key = KEYS.get(option);
    if (key !== undefined) flags[key] = value;
  }
  const warnings: string[] = [];
  const onWarning = (warning: string): void => void warnings.push(warning);
  const sources = { file: config, env: process.env, flags, sets: set ?? [], onWarning };
  return { sources, untilStdinEnds, warnings };
}
