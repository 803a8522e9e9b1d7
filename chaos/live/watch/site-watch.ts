import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { FlotillaError } from '../../../src/errors/flotilla-error.ts';
import type { GroupMember } from '../../../src/model/members.ts';
import type { SafePoint } from '../../history/recovery-events.ts';
import { waitFor } from '../../host/wait.ts';
import type { LocalSites } from '../deployment/local-sites.ts';
import { adminOf, recoveryMs, type RoundContext } from '../round.ts';

const samplePauseMs = 50;

const siteStatus = z.array(z.object({ role: z.string(), lagMs: z.number() }));

export function sitesOf({ deployment: { sites } }: RoundContext): LocalSites {
  if (sites === undefined) throw new Error('this deployment has no standby site');
  return sites;
}

/** Samples the lag of the most complete standby in each broker group, for `ms` milliseconds. */
export async function sampleLag(context: RoundContext, ms: number): Promise<void> {
  using admin = adminOf(context);
  for (const until = performance.now() + ms; performance.now() < until; await sleep(samplePauseMs))
    for (const { name = '' } of context.groups) {
      const askedAt = context.recorder.now();
      const standbys = (await admin.groupMembers(name)).members.filter(({ isStandby }) => isStandby);
      const lagMs = Math.min(...standbys.map((standby) => standby.lagMs));
      if (standbys.length > 0) record(context, { source: 'the leader', until: askedAt - lagMs * 1e6, lagMs });
    }
}

/** Runs `flotilla site status`, and records what it reports as replicated. */
export async function recordSiteStatus(context: RoundContext): Promise<void> {
  const askedAt = context.recorder.now();
  const rows = siteStatus.parse(JSON.parse(await sitesOf(context).operate('site', 'status', '--json')));
  const lagMs = rows.find(({ role }) => role === 'standby')?.lagMs;
  if (lagMs !== undefined) record(context, { source: 'site status', until: askedAt - lagMs * 1e6 });
}

function record({ recorder }: RoundContext, report: Omit<SafePoint, 'copy'>): void {
  recorder.write({ p: 'harness', ph: 'info', f: 'safe-point', safePoint: { copy: 'standby', ...report } });
}

/** Waits until every broker at `active` is a voter, and every other broker of `standby` is a standby that has caught up. */
export async function waitForRoles(
  context: RoundContext,
  { active, standby }: { readonly active: string; readonly standby?: string },
): Promise<void> {
  using admin = adminOf(context);
  const waitAt = async (
    site: string,
    role: string,
    hasRole: (member: GroupMember) => boolean,
  ): Promise<void> => {
    for (const { name, group } of sitesOf(context).brokersAt(site)) {
      const isReady = async (): Promise<boolean> => {
        const { members = [] } = (await admin.groupMembers(group).catch(unlessTransient)) ?? {};
        return members.some((member) => member.name === name && member.alive && hasRole(member));
      };
      await waitFor(`${name} to be ${role}`, isReady, { timeoutMs: recoveryMs, everyMs: 100 });
    }
  };
  await waitAt(active, 'a voter', ({ role }) => role === 'voter');
  if (standby !== undefined)
    await waitAt(standby, 'a standby', (member) => member.isStandby && member.caughtUp);
}

function unlessTransient(error: unknown): undefined {
  if (error instanceof FlotillaError) return undefined;
  throw error;
}
