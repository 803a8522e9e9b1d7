import { setTimeout } from 'node:timers/promises';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Meter } from './meter.ts';
import type { Migration } from './migration.ts';

const pauseMs = 1000;

/**
 * Runs a pass once a second until it returns true. A transient failure of either cluster is reported and retried, because these
 * loops run unattended for hours. If the pass still fails at `untilMs`, the failure is thrown.
 * @returns false if the time ran out
 */
export async function repeat(
  { signal }: Migration,
  { meter, untilMs = Infinity }: { readonly meter: Meter; readonly untilMs?: number },
  pass: () => Promise<boolean>,
): Promise<boolean> {
  for (;;) {
    const isLast = performance.now() >= untilMs;
    try {
      if (await pass()) return true;
    } catch (error) {
      if (isLast || signal.aborted || !FlotillaError.is(error) || !error.isPassing) throw error;
      meter.note(`warning: ${error.message}; retrying`);
    }
    if (isLast) return false;
    await setTimeout(pauseMs, undefined, { signal });
  }
}
