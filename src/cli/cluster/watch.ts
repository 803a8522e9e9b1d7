import { setTimeout } from 'node:timers/promises';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { note } from '../shared/format.ts';
import { interruption } from '../shared/interruption.ts';
import type { ClusterOptions } from '../shared/options.ts';
import { write } from '../shared/stdout.ts';
import { checkHealth, printFindings } from './health.ts';
import { clusterStatus } from './status.ts';

const clearScreen = '\u001B[2J\u001B[H';

/**
 * Prints the cluster's status and problems periodically, until Ctrl-C. If the cluster does not respond, prints the error and
 * keeps polling.
 */
export async function watchCluster(
  options: ClusterOptions & { readonly interval: number; readonly wide: boolean },
): Promise<void> {
  const signal = interruption();
  const shown = { ...options, output: 'table' };
  while (!signal.aborted) {
    // This write throws if stdout is a closed pipe, and the error ends the command.
    await write(`${process.stdout.isTTY ? clearScreen : ''}${new Date().toISOString()}\n`);
    try {
      await clusterStatus(shown);
      printFindings(shown, (await checkHealth(options)).findings);
    } catch (error) {
      if (!(error instanceof FlotillaError)) throw error;
      note(`${error.code}: ${error.message}`);
    }
    await setTimeout(options.interval, undefined, { signal }).catch(() => undefined);
  }
}
