import { done, type Outcome } from '../../../errors/outcome.ts';
import { dataFormats } from '../../../model/data-formats.ts';
import type { Command } from '../../commands/commands.ts';
import { fixedWork } from '../command-work.ts';
import type { LeaderContext } from '../context.ts';

/** This many commands fit in a log entry of the smallest size, even if their topics have the most queues. */
const commandsAtOnce = 64;

/** Writes commands in order, but not atomically. Resolves once they and all earlier requests are applied, or at the first failure. */
export async function writeCommands(
  { workQueue }: LeaderContext,
  commands: readonly Command[],
  since: number = dataFormats.relocation,
  atOnce = commandsAtOnce,
): Promise<Outcome<null>> {
  for (let at = 0; at === 0 || at < commands.length; at += atOnce) {
    const part = commands.slice(at, at + atOnce);
    const outcome = await new Promise<Outcome<null>>((resolve) => {
      workQueue.submit({ since, ...fixedWork(part, resolve) });
    });
    if (outcome.kind !== 'done') return outcome;
  }
  return done(null);
}
