import test from 'ava';
import type { Step } from '../../../src/cli/cluster/plan.ts';
import type { SurvivingBroker } from '../../../src/cli/cluster/survivors.ts';
import {
  consequences,
  decide,
  planCompletion,
  planWhenNoticed,
} from '../../../src/cli/site/failover-plan.ts';
import { siteRows } from '../../../src/cli/site/status.ts';
import { nonMemberWarnings, planSwitch } from '../../../src/cli/site/switch-plan.ts';
import { findingsOf } from '../../../src/client/admin/findings.ts';
import type { GroupMember, GroupMembers } from '../../../src/model/members.ts';
import { systemClock, type Clock } from '../../../src/runtime/clock.ts';
import { facts, group, member, voters } from './members.ts';

const unforced = { force: false };
const standby = (name: string, rest: Partial<GroupMember> = {}): GroupMember =>
  member(name, { role: 'learner', site: 'dr', isStandby: true, ...rest });
const standbys = ['x', 'y', 'z'].map((name) => standby(name));
const sited = (members: readonly GroupMember[]): GroupMembers => group(members, { format: 7 });

function text(steps: readonly Step[]): string {
  return steps
    .flatMap((step) =>
      'member' in step && step.action !== 'catch-up' ? `${step.action} ${step.member}` : [],
    )
    .join(', ');
}

function switchText(members: readonly GroupMember[], options = unforced): string {
  const { move, finish } = planSwitch(sited(members), 'dr', options);
  return `${text(move)} | ${text(finish)}`;
}

function after(members: readonly GroupMember[], step: Step): readonly GroupMember[] {
  const changes: Partial<Record<Step['action'], Partial<GroupMember>>> = {
    promote: { role: 'voter' },
    demote: { role: 'learner' },
    drain: { mode: 'drained' },
    undrain: { mode: 'open' },
  };
  const next = members.map((each) =>
    'member' in step && each.name === step.member ? { ...each, ...changes[step.action] } : each,
  );
  return next.map((each) => ({
    ...each,
    isStandby: next.every(({ role, site }) => role !== 'voter' || site !== each.site),
  }));
}

test('a switch replaces one voter at a time, and demotes the leader after clients have moved', (t) => {
  t.is(
    switchText([...voters, ...standbys]),
    'promote x, demote b, promote y, demote c, promote z, drain a, drain b, drain c | demote a, undrain a, undrain b, undrain c',
  );
  t.is(switchText([member('a', { leads: true }), standby('x')]), 'promote x, drain a | demote a, undrain a');
  t.regex(
    switchText([...voters.slice(0, 2), member('c', { alive: false }), ...standbys]),
    /^promote x, demote c,/,
  );
});

test('a switch that is interrupted after any step resumes with the remaining steps', (t) => {
  let members: readonly GroupMember[] = [...voters, ...standbys];
  const stepsOf = (): Step[] => {
    const { move, finish } = planSwitch(sited(members), 'dr', unforced);
    return [...move, ...finish];
  };
  const all = stepsOf();
  for (const [at, step] of all.entries()) {
    t.is(text(stepsOf()), text(all.slice(at)));
    members = after(members, step);
    t.true(members.filter(({ role }) => role === 'voter').length >= 3);
  }
  t.deepEqual(stepsOf(), []);
  t.deepEqual(
    members.filter(({ isStandby }) => isStandby).map(({ name }) => name),
    ['a', 'b', 'c'],
  );
});

test('a switch is refused if the site is unknown, too small or not running, or the format has no sites', (t) => {
  const refusal = (members: GroupMembers, site = 'dr'): string =>
    t.throws(() => planSwitch(members, site, unforced), { code: 'CHANGE_REFUSED' }).message;
  t.regex(
    refusal(sited([...voters, ...standbys]), 'elsewhere'),
    /no broker there; its sites are default, dr/,
  );
  t.regex(refusal(group(voters, { format: 6 })), /finalize-upgrade/);
  t.regex(
    refusal(sited([...voters, standby('x'), standby('y'), standby('z', { alive: false })])),
    /"z" does not respond/,
  );
  t.regex(refusal(sited([...voters, standby('x')])), /shrink from 3 voters to 1/);
  t.regex(switchText([...voters, standby('x')], { force: true }), /promote x, .*\| demote a/);
});

test('a switch needs --force to replace two voters with one', (t) => {
  const members = [...voters.slice(0, 2), standby('x'), standby('y')];
  t.throws(() => switchText(members), { code: 'CHANGE_REFUSED', message: /shrink from 2 voters to 1/ });
  t.regex(switchText(members, { force: true }), /promote x/);
  const interrupted = [member('a', { leads: true }), member('x', { site: 'dr' })];
  t.is(switchText(interrupted), 'drain a | demote a, undrain a');
});

function survivor(broker: string, rest: Partial<SurvivingBroker> = {}): SurvivingBroker {
  return {
    broker,
    site: 'dr',
    clientAddress: `${broker}:2`,
    lastIndex: 100,
    lastTerm: 3,
    durableIndex: 100,
    announcedIndex: 100,
    newestMs: 0,
    voters: voters.map(({ name }) => ({ name, answers: false })),
    obstacle: undefined,
    ...rest,
  };
}

test("a failover chooses the site's most complete log, and reports what is lost", (t) => {
  const chosen = survivor('y', { announcedIndex: 102 });
  const survivors = [
    survivor('a', { site: 'default', lastIndex: 105 }),
    chosen,
    survivor('x', { lastIndex: 99 }),
  ];
  t.deepEqual(decide({ survivors, members: undefined }, 'dr'), { action: 'recover', survivor: chosen });
  t.regex(
    consequences(chosen, survivors).join('\n'),
    /^"y" has data up to 1970.*\n.*2 committed entries are missing.*\n"a" at site "default" has a more complete log[^\n]*$/,
  );
});

test('R69 a failover is refused while the old majority responds, or if the site has no usable log', (t) => {
  const why = (survivors: readonly SurvivingBroker[], members?: GroupMembers): string => {
    const decision = decide({ survivors, members }, 'dr');
    return decision.action === 'refuse' ? decision.why : decision.action;
  };
  const old = ['a', 'b'].map((name) => survivor(name, { site: 'default' }));
  t.regex(why([survivor('x')], sited([...voters, ...standbys])), /"a" leads it.*site switch/);
  t.regex(why([...old, survivor('x')]), /a majority of the voters responds \(a, b\)/);
  t.regex(why(old), /none of its brokers at site "dr" responds \(brokers respond at default\)/);
  t.regex(why([]), /none of its brokers/);
  t.regex(why([survivor('x', { site: '' })]), /data format 7/);
  t.regex(
    why([survivor('x', { obstacle: 'its log is damaged' }), survivor('y')]),
    /"x" has .* but its log is damaged/,
  );
});

test('a failover waits a limited time for the survivor to notice the loss, but not for other refusals', async (t) => {
  const run = async (noticedMs: number, site = 'dr'): Promise<unknown> => {
    let [nowMs, notes] = [0, 0];
    const clock: Clock = {
      ...systemClock,
      monotonicMs: () => nowMs,
      after(ms, then) {
        nowMs += ms;
        return systemClock.after(0, then);
      },
    };
    const plan = async () => {
      const obstacle = nowMs < noticedMs ? 'a majority of the voters is reachable' : undefined;
      return { decision: decide({ survivors: [survivor('x', { obstacle })], members: undefined }, site) };
    };
    const { decision } = await planWhenNoticed(plan, clock, () => notes++);
    return [decision.action, nowMs, notes];
  };
  t.deepEqual(await run(0), ['recover', 0, 0]);
  t.deepEqual(await run(5000), ['recover', 5000, 1]);
  t.deepEqual(await run(Infinity), ['refuse', 8000, 1]);
  t.deepEqual(await run(Infinity, 'typo'), ['refuse', 0, 0]);
});

test('a failover that is run again promotes the running brokers and removes the lost voters', (t) => {
  const leader = member('x', { site: 'dr', leads: true });
  const [y, z] = [standby('y'), standby('z', { alive: false })];
  t.deepEqual(decide({ survivors: [], members: sited([leader, y, z]) }, 'dr'), { action: 'complete' });
  t.is(text(planCompletion(sited([leader, y, z]), 'dr', [])), 'promote y');
  t.is(text(planCompletion(sited([leader, y, z]), 'dr', ['z'])), 'promote y, promote z');
  const halfSwitched = sited([
    member('a', { alive: false }),
    leader,
    member('y', { site: 'dr' }),
    standby('z'),
  ]);
  t.is(text(planCompletion(halfSwitched, 'dr', [])), 'remove a, promote z');
});

test("a site's lag is that of its most up-to-date broker that responds", (t) => {
  const behind = (lagEntries: number): Partial<GroupMember> => ({
    lagEntries,
    lagMs: 10 * lagEntries,
    lagBytes: 100 * lagEntries,
  });
  const members = [
    ...voters,
    standby('x', { alive: false, ...behind(1) }),
    standby('y', behind(5)),
    standby('z', behind(3)),
  ];
  t.like(siteRows(sited(members)), [
    { site: 'default', role: 'active', leader: 'a', voters: 3, responding: 3, lagMs: 0 },
    { site: 'dr', role: 'standby', leader: null, voters: 0, responding: 2, lagMs: 30, lagBytes: 300 },
  ]);
});

test('a standby is healthy while it lags by a round trip, and is reported if it is silent or seconds behind', (t) => {
  const found = (rest: Partial<GroupMember>): string =>
    findingsOf(facts({ members: sited([...voters, standby('x', rest)]) }))
      .filter(({ what }) => !what.includes('registered'))
      .map(({ level, what }) => `${level}: ${what}`)
      .join();
  t.is(found({ caughtUp: false, lagEntries: 2000, lagMs: 200 }), '');
  t.regex(found({ caughtUp: false, lagEntries: 2000, lagMs: 6000 }), /^warning: "x" is 2,000 entries behind/);
  t.is(found({ alive: false }), 'warning: the standby "x" at site "dr" does not respond to the leader');
});

test('health advises resuming a switch if an even number of voters spans two sites', (t) => {
  const advice = (site: string): string =>
    findingsOf(facts({ members: sited([...voters, member('x', { site })]) })).find(({ what }) =>
      what.startsWith('4 voters'),
    )?.next ?? '';
  t.regex(advice('dr'), /^if `flotilla site switch` was interrupted, run it again/);
  t.regex(advice('default'), /^add or remove a voter/);
});

test('a switch names the running brokers that an interrupted demotion may have removed', (t) => {
  const registered = ['a', 'x', 'y'].map((name) => ({ name, peerAddress: `${name}:1`, live: name !== 'y' }));
  const warnings = nonMemberWarnings(sited(voters), registered);
  t.is(warnings.length, 1);
  t.regex(warnings.join(), /`flotilla cluster add x x:1 --group g0`/);
});
