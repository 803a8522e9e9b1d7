import { setTimeout as sleep } from 'node:timers/promises';
import type { InjectedFault } from '../../host/fault.ts';
import { seconds } from '../../report/format.ts';
import { allEnded } from '../../host/wait.ts';
import { failoverText } from '../watch/failover.ts';
import { waitForLeader } from '../watch/leadership.ts';
import { beginFault, faultOn, settleMs, type Round, type RoundContext } from '../round.ts';

const burstMs = 250;
/** How long followers are paused: long enough to fill the leader's window of in-flight appends, but below its timeout. */
const followerPauseMs = 500;
const downMsMax = 2_000;

/**
 * The variants differ in what happens to the followers. With `ahead`, they are paused shortly before the kill, so entries that
 * only the leader has are lost and must not have been acknowledged. With `alone`, the paused followers are also killed, so the
 * data in their socket buffers is lost too. Failover is not timed for these two variants.
 */
type Variant = 'kill-leader' | 'kill-leader-ahead' | 'kill-leader-alone';

export const killOneLeader: Round = roundOf('kill-leader', 4);

/** Kills the leader under a burst of sends, so that many are in flight, and restarts it after up to two seconds. */
export const killLeader: readonly Round[] = [
  killOneLeader,
  roundOf('kill-leader-ahead', 1),
  roundOf('kill-leader-alone', 1),
];

function roundOf(variant: Variant, weight: number): Round {
  return {
    name: variant,
    family: 'process',
    needs: variant === 'kill-leader' ? ['kill'] : ['kill', 'pause'],
    weight,
    run: async (context) => killWhoeverLeads(context, variant),
  };
}

async function killWhoeverLeads(context: RoundContext, variant: Variant): Promise<void> {
  const { deployment, probe, random, load, log } = context;
  const victim = await waitForLeader(probe, { timeoutMs: settleMs });
  const others = probe.names.filter((name) => name !== victim.name);
  const burst = random.below(burstMs);
  const downMs = random.below(downMsMax);

  load.burst(burst + (variant === 'kill-leader' ? 0 : followerPauseMs));
  await sleep(burst);
  const nemesis = beginFault(context, { name: variant, family: 'process', hits: [victim.name] });
  const { killed, failover } = await kill(context, { victim: victim.name, others, variant });
  const effect = await killed.effect();
  if (!effect.effective) {
    nemesis.ok({ ...effect, termBefore: victim.term, termAfter: victim.term });
    log(`${variant} ${victim.name}: NO EFFECT, ${effect.evidence}`);
    return killed.heal();
  }
  const next = await waitForLeader(probe, { names: others, afterTerm: victim.term, timeoutMs: settleMs });
  nemesis.ok({ ...effect, termBefore: victim.term, termAfter: next.term });
  log(`${variant} ${victim.name}, term ${victim.term}: ${next.name} leads term ${next.term}, ${failover}`);

  await sleep(downMs);
  const restartedAt = performance.now();
  await killed.heal();
  await deployment.ready({ name: victim.name, timeoutMs: settleMs });
  context.readyTimes.push(performance.now() - restartedAt);
  log(`restarted ${victim.name}, ready after ${seconds(performance.now() - restartedAt)}`);
}

/** Kills the leader and describes the time until the next acknowledgement. */
async function kill(
  context: RoundContext,
  { victim, others, variant }: { victim: string; others: readonly string[]; variant: Variant },
): Promise<{ killed: InjectedFault; failover: string }> {
  const all = async (name: 'kill' | 'pause'): Promise<readonly InjectedFault[]> =>
    allEnded(others.map(async (other) => faultOn(context, name, other).inject()));
  const paused = variant === 'kill-leader' ? [] : await all('pause');
  if (paused.length > 0) await sleep(followerPauseMs);
  const faultAt = performance.now();
  let killed;
  try {
    killed = await faultOn(context, 'kill', victim).inject();
    if (variant === 'kill-leader-alone') for (const other of await all('kill')) await other.heal();
  } finally {
    if (variant === 'kill-leader-ahead') await allEnded(paused.map(async (pause) => pause.heal()));
  }
  if (variant !== 'kill-leader') return { killed, failover: 'not timed' };
  const ms = await context.meter.measure(victim, { faultAt, goneAt: performance.now() }, settleMs);
  return { killed, failover: failoverText(ms) };
}
