import { setTimeout as sleep } from 'node:timers/promises';
import { seconds } from '../../report/format.ts';
import { allEnded } from '../../host/wait.ts';
import { failoverText } from '../watch/failover.ts';
import { waitForLeader } from '../watch/leadership.ts';
import { beginFault, faultOn, recoveryMs, settleMs, type Round } from '../round.ts';
import type { DurationRange } from './inject-and-heal.ts';

const defaultDurations: DurationRange = [0, 1_000];
const burstMs = 200;

/** Creates a round that kills several brokers, or cuts their power, simultaneously under load, and then restarts them. */
export function together(
  name: string,
  {
    fault,
    all,
    lasts = defaultDurations,
    groupsMin = 1,
  }: {
    readonly fault: 'kill' | 'power-cut';
    readonly all: boolean;
    readonly lasts?: DurationRange;
    readonly groupsMin?: number;
  },
): Round {
  const family = fault === 'kill' ? 'process' : 'disk';
  return {
    name,
    family,
    needs: [fault],
    groupsMin,
    async run(context) {
      const { deployment, probe, random, meter, load, readyTimes, log } = context;
      const before = await waitForLeader(probe, { timeoutMs: settleMs });
      const chosen = all ? probe.names : probe.names.filter(() => random.chance(50));
      const victims = chosen.length === 0 ? [random.pick(probe.names)] : chosen;
      const downMs = lasts[0] + random.below(lasts[1]);
      load.burst(burstMs);
      await sleep(random.below(burstMs));
      const nemesis = beginFault(context, { name, family, hits: victims });
      const down = await allEnded(victims.map(async (victim) => faultOn(context, fault, victim).inject()));
      const effects = await Promise.all(down.map(async (each) => each.effect()));
      await sleep(downMs);
      const restartedAt = performance.now();
      const measured = meter.measure('', { faultAt: restartedAt, goneAt: restartedAt }, settleMs);
      for (const each of down) await each.heal();
      await deployment.ready({ timeoutMs: recoveryMs });
      const readyMs = performance.now() - restartedAt;
      readyTimes.push(readyMs);
      const ms = await measured;
      const after = await waitForLeader(probe, { timeoutMs: settleMs });
      nemesis.ok({
        effective: effects.every(({ effective }) => effective),
        evidence: effects.map(({ evidence }) => evidence).join(', '),
        termBefore: before.term,
        termAfter: after.term,
      });
      log(
        `${name} (${victims.join(', ')}): ${after.name} leads term ${after.term}, all ready after ${seconds(readyMs)}, ` +
          failoverText(ms),
      );
    },
  };
}
