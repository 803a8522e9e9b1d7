import { setTimeout } from 'node:timers/promises';
import { AdminClient } from '../../client/admin/admin-client.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { BrokerGroupInfo, BrokerInfo } from '../../model/cluster.ts';
import { archiveCheckPending } from '../../model/lineage.ts';
import type { Survivor } from '../../model/members.ts';
import { clusterAddresses, clusterDialer } from '../shared/cluster-client.ts';
import { note } from '../shared/format.ts';
import type { ClusterOptions } from '../shared/options.ts';

const queryTimeoutMs = 2000;
const archiveCheck = { pollMs: 500, longestMs: 30_000 } as const;

type SurvivorOptions = ClusterOptions & { readonly force?: boolean };

/** A broker that responds although its broker group may have lost its majority. */
export interface SurvivingBroker extends Survivor {
  readonly clientAddress: string;
}

/**
 * Returns an error message if a majority of the voters is still alive, because the recovery must then be refused. A voter counts
 * as alive in either of these cases:
 * - The broker that was chosen for the recovery can reach the voter.
 * - The voter responded to this command and has a non-empty log. A voter with an empty log has lost its disk.
 */
export function respondingMajority({ voters }: Survivor, survivors: readonly Survivor[]): string | undefined {
  const responding = voters.filter(
    ({ name, answers }) =>
      answers || survivors.some(({ broker, lastIndex }) => broker === name && lastIndex > 0),
  );
  if (responding.length <= voters.length / 2) return undefined;
  const names = responding.map(({ name }) => name).join(', ');
  return `a majority of the voters responds (${names}); \`flotilla cluster health\` shows why they cannot elect a leader`;
}

function absentUnlessDenied(error: unknown): undefined {
  if (FlotillaError.is(error, 'FORBIDDEN')) throw error;
  return undefined;
}

/**
 * Returns the surviving brokers, ordered from the most to the least complete log. If any survivor holds a committed entry, the
 * first broker in the list also holds that entry (R61).
 */
export async function survivorsOf(
  group: BrokerGroupInfo | undefined,
  options: SurvivorOptions,
): Promise<readonly SurvivingBroker[]> {
  const untilMs = performance.now() + archiveCheck.longestMs;
  for (let attempt = 1; ; attempt++) {
    const survivors = await querySurvivors(group, options);
    const isPending = survivors.some(({ obstacle }) => obstacle === archiveCheckPending);
    if (!isPending || performance.now() > untilMs) return survivors;
    if (attempt === 1)
      note(`${group?.name}: checking for up to 15 s whether a leader still writes to the archive`);
    await setTimeout(archiveCheck.pollMs);
  }
}

async function querySurvivors(
  group: BrokerGroupInfo | undefined,
  options: SurvivorOptions,
): Promise<readonly SurvivingBroker[]> {
  const query = async (broker: BrokerInfo): Promise<SurvivingBroker | undefined> => {
    using admin = clientOf(broker, options, Math.min(queryTimeoutMs, options.timeout));
    const survivor = await admin
      .survivor(group?.name ?? '', { ignoreOpenPorts: true, force: options.force === true })
      .catch(absentUnlessDenied);
    return survivor && { ...survivor, clientAddress: broker.clientAddress };
  };
  const answers = await Promise.all((group?.brokers ?? []).map(query));
  return answers
    .filter((response) => response !== undefined)
    .toSorted((a, b) => b.lastTerm - a.lastTerm || b.lastIndex - a.lastIndex);
}

export function clientOf(
  { clientAddress }: { readonly clientAddress: string },
  options: ClusterOptions,
  timeoutMs: number,
): AdminClient {
  return new AdminClient({
    addresses: [clientAddress],
    relays: clusterAddresses(options),
    dialer: clusterDialer(options),
    timeoutMs,
  });
}

export function timeOf({ newestMs }: Survivor): string {
  return newestMs === undefined ? '-' : new Date(newestMs).toISOString();
}

/** Describes what a recovery on the broker does to the archive. */
export function archiveConsequence({ broker, archiveUrl = '' }: Survivor): string {
  return archiveUrl === ''
    ? `"${broker}" takes over no archive; if the broker group has one and this is not a rehearsal, first restart the broker with that archive.url`
    : `"${broker}" takes over the archive at ${archiveUrl}, which stops all old brokers that use it; if this is a rehearsal on a copy, first restart the broker with --rehearsal`;
}
