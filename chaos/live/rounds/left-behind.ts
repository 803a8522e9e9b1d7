import { setTimeout as sleep } from 'node:timers/promises';
import type { Replicas } from '../watch/leadership.ts';
import { beginFault, faultOn, recoveryMs, settleMs, type Round } from '../round.ts';
import { waitFor } from '../../host/wait.ts';
import { awaitRecovery, chooseTargets, replaceLeader } from './inject-and-heal.ts';

const burstMs = 1_000;
/** Retention waits for the consumer groups, which need this long to consume a burst. */
const consumeBurstMs = 5_000;

/**
 * Stops a follower until retention has deleted the entries that it needs next, so that it must be seeded from a snapshot. Then
 * kills the leader during the transfer.
 */
export const leftBehind: Round = {
  name: 'left-behind',
  family: 'members',
  needs: ['kill'],
  brokersMin: 3,
  async run(context) {
    const { probe, load, log } = context;
    const { victim: away, leader } = await chooseTargets(context, 'follower');
    const nemesis = beginFault(context, { ...leftBehind, hits: [away, leader] });
    const last = (await probe.status(away))?.lastIndex ?? 0;
    const down = await faultOn(context, 'kill', away).inject();
    const floor = await waitFor(
      `a floor beyond entry ${last}, the last entry of ${away}`,
      async () => {
        load.burst(burstMs);
        await sleep(burstMs + consumeBurstMs);
        return floorBeyond(probe, leader, last);
      },
      { timeoutMs: recoveryMs },
    );
    await down.heal();
    const isSeeded = async (): Promise<boolean> => (await probe.status(away))?.seeding !== undefined;
    const seeded = await waitFor(`the seeding of ${away}`, isSeeded, { timeoutMs: settleMs }).catch(
      () => false,
    );
    const { effective, before, after } = await replaceLeader(context);
    const evidence =
      `${away} had ${last} entries, the floor was at ${floor}; ${before.name} died ` +
      (seeded ? 'during seeding' : 'after seeding');
    nemesis.ok({ effective, evidence, termBefore: before.term, termAfter: after.term });
    log(`left-behind: ${evidence}; ${await awaitRecovery(context)}`);
  },
};

async function floorBeyond(probe: Replicas, leader: string, index: number): Promise<number | undefined> {
  const floor = (await probe.status(leader))?.floorIndex ?? 0;
  return floor > index ? floor : undefined;
}
