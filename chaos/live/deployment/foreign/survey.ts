import { FlotillaError } from '../../../../src/errors/flotilla-error.ts';
import { AdminClient } from '../../../../src/client/admin/admin-client.ts';
import type { Dialer } from '../../../../src/net/dialer.ts';
import { splitAddress } from '../../../../src/net/address.ts';
import { waitUntilHealthy } from '../../watch/convergence.ts';
import { waitForLeader } from '../../watch/leadership.ts';
import { Probe } from '../../watch/probe.ts';
import { WaitError } from '../../../host/wait.ts';
import type { TargetFile } from './target-file.ts';
import { checkPlace, type TargetBroker } from './template.ts';
import type { BrokerStatus } from '../../../../src/model/brokers.ts';
import type { BrokerGroupInfo } from '../../../../src/model/cluster.ts';

/** How long to wait for the cluster to be healthy. This allows for one broker restart. */
const healthyMs = 10_000;

export interface Survey {
  readonly clusterName: string;
  readonly places: readonly TargetBroker[];
}

/**
 * Discovers the target's brokers and verifies that it is safe to inject faults.
 * @throws FlotillaError CONFIG_INVALID, CHANGE_REFUSED or UNREACHABLE, without changing the cluster
 */
export async function survey(
  { brokers }: Pick<TargetFile, 'brokers'>,
  { admin, dialer }: { readonly admin: Pick<AdminClient, 'clusterStatus'>; readonly dialer: Dialer },
): Promise<Survey> {
  const { clusterName, groups } = await admin.clusterStatus();
  const [group, ...more] = groups;
  if (group === undefined) throw refusal('the cluster has no broker group');
  // The run checks a single log, so it would miss a topic's queues in other broker groups.
  if (more.length > 0)
    throw refusal(
      `the cluster has ${groups.length} broker groups (${groups.map(({ name }) => name).join(', ')})`,
    );
  const places =
    brokers?.map(({ name, address, host }) => ({
      name,
      clientAddress: address,
      dialer,
      host: host ?? splitAddress(address).host,
    })) ?? placesOf(group, dialer);
  for (const place of places) checkPlace(place);
  await requireHealthy(places, dialer);
  return { clusterName, places };
}

function placesOf({ brokers }: BrokerGroupInfo, dialer: Dialer): readonly TargetBroker[] {
  return brokers.map(({ name, clientAddress }) => ({
    name,
    clientAddress,
    dialer,
    host: splitAddress(clientAddress).host,
  }));
}

/** Verifies that the list has every member under its correct name, because every replica is read at the end and may become leader. */
async function requireHealthy(places: readonly TargetBroker[], dialer: Dialer): Promise<void> {
  using probe = new Probe(places);
  try {
    const leader = await waitForLeader(probe, { timeoutMs: healthyMs });
    for (const { name, clientAddress } of places) {
      const actualName = (await probe.status(name))?.name ?? name;
      if (actualName !== name) throw refusal(`the broker at ${clientAddress} is ${actualName}, not ${name}`);
    }
    const known = await membersOf(leader, places, dialer);
    const found = places.map(({ name }) => name);
    if (known.toSorted().join() !== found.toSorted().join())
      throw refusal(`its members are ${known.join(', ')}, but the run was given ${found.join(', ')}`);
    await waitUntilHealthy(probe, { timeoutMs: healthyMs });
  } catch (error) {
    if (error instanceof WaitError) throw refusal(error.message);
    throw error;
  }
}

/** Fetches the member names from the leader, which is the only broker that knows them. */
async function membersOf(
  { name: leader, group }: BrokerStatus,
  places: readonly TargetBroker[],
  dialer: Dialer,
): Promise<readonly string[]> {
  const addresses = places.filter(({ name }) => name === leader).map(({ clientAddress }) => clientAddress);
  using admin = new AdminClient({ addresses, dialer });
  return (await admin.groupMembers(group)).members.map(({ name }) => name);
}

function refusal(why: string): FlotillaError {
  return new FlotillaError(
    'CHANGE_REFUSED',
    `a run needs exactly one healthy broker group; nothing was changed: ${why}`,
  );
}
