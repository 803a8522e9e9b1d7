import { paths } from '../../../src/commitlog/format/paths.ts';
import { HostError } from '../../host/exec.ts';
import { waitFor } from '../../host/wait.ts';
import { damageFiles, scrubbedKinds, type FileKindName } from '../faults/file-damage.ts';
import { beginFault, faultOn, recoveryMs, type Round } from '../round.ts';
import { filesIn } from '../watch/data-files.ts';
import { awaitRecovery, chooseTargets } from './inject-and-heal.ts';

const burstMs = 100;

/** Creates a round that damages files of a stopped broker and of the restarted one, and requires it to repair all of them. */
function damageRound(
  name: string,
  whileDown: readonly FileKindName[],
  whileUp: readonly FileKindName[] = [],
): Round {
  const family = 'data at rest';
  return {
    name,
    family,
    needs: ['stop', 'bit-rot'],
    brokersMin: 3,
    async run(context) {
      const { deployment, random, load, log } = context;
      const { victim } = await chooseTargets(context, 'anyone');
      const dataDir = deployment.brokers.find((broker) => broker.name === victim)?.dataDir;
      if (dataDir === undefined) throw new HostError(`the files of ${victim} are not accessible`);
      const hasQueueFile = async (): Promise<boolean> => {
        load.burst(burstMs);
        return (await filesIn(paths.queueFiles(dataDir))).some((path) => !path.endsWith('.tmp'));
      };
      await waitFor(`a queue file on ${victim}`, hasQueueFile, { timeoutMs: recoveryMs, everyMs: 500 });
      const nemesis = beginFault(context, { name, family, hits: [victim] });
      const down = await faultOn(context, 'stop', victim).inject();
      const damaged = await damageFiles(dataDir, whileDown, random);
      await down.heal();
      const recovery = await awaitRecovery(context);
      damaged.push(...(await damageFiles(dataDir, whileUp, random)));
      for (const file of damaged)
        await waitFor(`the repair of ${file.path}`, () => file.isResolved(), { timeoutMs: recoveryMs });
      const evidence = `flipped bits in: ${[...new Set(damaged.map(({ kind }) => kind))].join(', ')}`;
      nemesis.ok({ effective: damaged.length > 0, evidence });
      log(`${name} of ${victim}: ${evidence}; ${recovery}`);
    },
  };
}

export const fileDamageRounds: readonly Round[] = [
  // Only a running broker knows its identity.
  damageRound('damage-files', scrubbedKinds, ['identity']),
  damageRound('damage-checkpoint', ['checkpoint']),
];
