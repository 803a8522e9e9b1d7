import { join } from 'node:path';
import { waitFor } from '../../host/wait.ts';
import { recoveryMs, type Round } from '../round.ts';
import { filesIn } from '../watch/data-files.ts';
import { faultRound } from './fault-round.ts';
import { awaitRecovery, chooseTargets, injectAndHeal } from './inject-and-heal.ts';
import { transferLeader } from './operator-rounds.ts';

/** Creates a round that injects a fault as soon as the victim begins to write a queue file. */
export function whileCopying(fault: string): Round {
  return {
    ...faultRound(fault),
    name: `${fault}-while-copying`,
    async run(context) {
      const targets = await chooseTargets(context, 'anyone');
      const { dataDir } = context.deployment.brokers.find(({ name }) => name === targets.victim) ?? {};
      if (dataDir === undefined) throw new Error(`the files of ${targets.victim} are not accessible`);
      const trigger = (): Promise<void> => newFileIn(join(dataDir, 'queues'));
      const description = await injectAndHeal(context, { fault, targets, trigger, lasts: [0, 1_000] });
      context.log(`while copying: ${description}; ${await awaitRecovery(context)}`);
    },
  };
}

export const agingRounds: readonly Round[] = [
  ...['power-cut-all', 'power-cut', 'kill'].map(whileCopying),
  ...['isolate', 'bit-rot', 'wipe'].map((name) => faultRound(name)),
  transferLeader,
];

async function newFileIn(folder: string): Promise<void> {
  const known = new Set(await filesIn(folder));
  const hasNewFile = async (): Promise<boolean> => (await filesIn(folder)).some((path) => !known.has(path));
  await waitFor(`a new file in ${folder}`, hasNewFile, { timeoutMs: recoveryMs, everyMs: 5 });
}
