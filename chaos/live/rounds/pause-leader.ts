import { setTimeout as sleep } from 'node:timers/promises';
import { failoverText } from '../watch/failover.ts';
import { waitForLeader } from '../watch/leadership.ts';
import { beginFault, faultOn, settleMs, type Round } from '../round.ts';

const stayMsMax = 2_000;

/**
 * Pauses the leader with SIGSTOP, which keeps its connections open. Resumes it after a new election, when it still considers
 * itself the leader.
 */
export const pauseLeader: Round = {
  name: 'pause-leader',
  family: 'process',
  needs: ['pause'],
  async run(context) {
    const { deployment, probe, random, meter, log } = context;
    const victim = await waitForLeader(probe, { timeoutMs: settleMs });
    const others = probe.names.filter((name) => name !== victim.name);
    const nemesis = beginFault(context, { ...pauseLeader, hits: [victim.name] });
    const faultAt = performance.now();
    const paused = await faultOn(context, 'pause', victim.name).inject();
    try {
      const ms = await meter.measure(victim.name, { faultAt, goneAt: performance.now() }, settleMs);
      const effect = await paused.effect();
      if (!effect.effective) {
        nemesis.ok({ ...effect, termBefore: victim.term, termAfter: victim.term });
        log(`pause-leader ${victim.name}: NO EFFECT, ${effect.evidence}`);
        return;
      }
      const next = await waitForLeader(probe, { names: others, afterTerm: victim.term, timeoutMs: settleMs });
      nemesis.ok({ ...effect, termBefore: victim.term, termAfter: next.term });
      log(
        `paused ${victim.name} (leader, term ${victim.term}): ${next.name} leads term ${next.term}, ` +
          failoverText(ms),
      );
      await sleep(random.below(stayMsMax));
    } finally {
      await paused.heal();
    }
    await deployment.ready({ name: victim.name, timeoutMs: settleMs });
  },
};
