import { setTimeout as sleep } from 'node:timers/promises';
import type { FaultEffect, InjectedFault } from '../../host/fault.ts';
import { waitForLeader } from '../watch/leadership.ts';
import { beginFault, faultOn, recoveryMs, settleMs, type Round, type RoundContext } from '../round.ts';
import { waitFor } from '../../host/wait.ts';
import { awaitRecovery, chooseTargets, replaceLeader } from './inject-and-heal.ts';
import type { BrokerStatus } from '../../../src/model/brokers.ts';

const downMs = 3_000;

/** Creates a round for an operator action. `act` performs the action and returns its effect. */
function operation(
  round: Omit<Round, 'run'>,
  hits: (names: readonly string[], leader: string) => readonly string[],
  act: (context: RoundContext, leader: BrokerStatus) => Promise<FaultEffect>,
): Round {
  return {
    ...round,
    async run(context) {
      const { probe, log } = context;
      const before = await waitForLeader(probe, { timeoutMs: settleMs });
      const nemesis = beginFault(context, { ...round, hits: hits(probe.names, before.name) });
      const effect = await act(context, before);
      const after = await waitForLeader(probe, { timeoutMs: settleMs });
      nemesis.ok({ ...effect, termBefore: before.term, termAfter: after.term });
      log(`${round.name}: ${effect.evidence}`);
    },
  };
}

/** Transfers leadership to the most up-to-date follower. */
export const transferLeader = operation(
  { name: 'transfer-leader', family: 'members', needs: [], brokersMin: 3 },
  (_, leader) => [leader],
  async ({ probe, load }, leader) => {
    load.burst(200);
    const next = await probe.transferLeader(leader);
    return { effective: next !== leader.name, evidence: `leadership went from ${leader.name} to ${next}` };
  },
);

/** Restarts the brokers one at a time, with the leader last, as in an upgrade. */
export const rollingRestart = operation(
  { name: 'rolling-restart', family: 'members', needs: ['stop'] },
  (names) => names,
  async (context) => {
    const evidence: string[] = [];
    let effective = true;
    for (const name of await leaderLast(context)) {
      const stopped = await faultOn(context, 'stop', name).inject();
      const effect = await stopped.effect();
      effective &&= effect.effective;
      await stopped.heal();
      evidence.push(`${name}: ${effect.evidence}, ${await awaitRecovery(context)}`);
    }
    return { effective, evidence: evidence.join('; ') };
  },
);

/** Switches the brokers to another build one at a time, and then back. The leader goes last each time. */
export const upgradeAndBack = operation(
  { name: 'upgrade-and-back', family: 'members', needs: ['other-build'] },
  (names) => names,
  async (context) => {
    const changed = new Map<string, InjectedFault>();
    const evidence: string[] = [];
    let effective = true;
    for (const name of await leaderLast(context)) {
      const change = await faultOn(context, 'other-build', name).inject();
      changed.set(name, change);
      const recovery = await awaitRecovery(context);
      const effect = await change.effect();
      effective &&= effect.effective;
      evidence.push(`${name}: ${effect.evidence}, ${recovery}`);
    }
    for (const name of await leaderLast(context)) {
      await changed.get(name)?.heal();
      evidence.push(`${name} is back, ${await awaitRecovery(context)}`);
    }
    return { effective, evidence: evidence.join('; ') };
  },
);

async function leaderLast({ probe }: Pick<RoundContext, 'probe'>): Promise<readonly string[]> {
  const { name: leader } = await waitForLeader(probe, { timeoutMs: settleMs });
  return [...probe.names.filter((name) => name !== leader), leader];
}

/** Kills the leader while a restarted follower is catching up from it. */
export const killWhileCatchingUp: Round = {
  name: 'kill-while-catching-up',
  family: 'process',
  needs: ['kill'],
  brokersMin: 3,
  async run(context) {
    const { probe, load, log } = context;
    const { victim: away, leader } = await chooseTargets(context, 'follower');
    const nemesis = beginFault(context, { ...killWhileCatchingUp, hits: [away, leader] });
    const down = await faultOn(context, 'kill', away).inject();
    load.burst(downMs);
    await sleep(downMs);
    await down.heal();
    const back = await waitFor(`a response from ${away}`, async () => probe.status(away), {
      timeoutMs: recoveryMs,
    });
    const { effective, before, after } = await replaceLeader(context);
    const behind = before.lastIndex - back.lastIndex;
    const evidence = `${away} was ${behind} entries behind when ${before.name} died`;
    nemesis.ok({
      effective: effective && behind > 0,
      evidence,
      termBefore: before.term,
      termAfter: after.term,
    });
    log(`kill-while-catching-up: ${evidence}; ${await awaitRecovery(context)}`);
  },
};
