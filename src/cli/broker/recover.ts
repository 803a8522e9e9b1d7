import { AdminClient } from '../../client/admin/admin-client.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { BrokerGroupInfo, BrokerInfo } from '../../model/cluster.ts';
import type { Survivor } from '../../model/members.ts';
import { groupName, type BrokerGroupOptions } from '../cluster/broker-group.ts';
import { clusterAddresses, clusterDialer, withAdmin } from '../shared/cluster-client.ts';
import { confirm } from '../shared/confirm.ts';
import { note, printList, type OutputOptions } from '../shared/format.ts';
import { count, several } from '../shared/table.ts';

const queryTimeoutMs = 2000;

interface RecoverOptions extends BrokerGroupOptions, OutputOptions {
  readonly dryRun: boolean;
  readonly yes: boolean;
  readonly ignoreOpenPorts: boolean;
}

interface Row extends Survivor {
  readonly clientAddress: string;
}

/**
 * Recovers a broker group that has lost its majority. Queries every surviving broker, and makes the broker with the most complete
 * log the group's only member.
 */
export async function recoverGroup(options: RecoverOptions): Promise<void> {
  const { groups } = await withAdmin(options, (admin) => admin.clusterStatus());
  const name = groupName(groups, options.group);
  const survivors = await survivorsOf(
    groups.find((group) => group.name === name),
    options,
  );
  const [chosen] = survivors;
  if (chosen === undefined)
    throw new FlotillaError(
      'UNREACHABLE',
      `no broker in group "${name}" responds; start the brokers that still have their disks`,
    );
  printSurvivors(options, survivors);
  using broker = clientOf(chosen, options, options.timeout);
  const { ignoreOpenPorts } = options;
  const obstacle =
    chosen.obstacle ??
    respondingMajority(chosen, survivors) ??
    (await broker.survivor(name, { ignoreOpenPorts })).obstacle;
  if (obstacle !== undefined)
    throw new FlotillaError(
      'CHANGE_REFUSED',
      `cannot recover broker group "${name}": "${chosen.broker}" has the most complete log, but ${obstacle}`,
    );
  for (const line of consequences(chosen)) note(line);
  for (const problem of (await broker.brokerStatus()).problems) note(`"${chosen.broker}": ${problem}`);
  if (options.dryRun) return;
  if (!options.yes) await confirm(`make "${chosen.broker}" the only member`, name);
  await broker.recoverGroup(name, { ignoreOpenPorts });
  note(
    `"${chosen.broker}" is now the leader and only member of broker group "${name}"; next, add brokers with empty disks: \`flotilla cluster add NAME HOST:PORT --promote\``,
  );
}

/**
 * Returns an error message if a majority of the voters is still alive, because the recovery must then be refused. A voter counts
 * as alive in either of these cases:
 * - The broker that was chosen for the recovery can reach the voter.
 * - The voter responded to this command and has a non-empty log. A voter with an empty log has lost its disk.
 */
function respondingMajority({ voters }: Survivor, survivors: readonly Survivor[]): string | undefined {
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
async function survivorsOf(
  group: BrokerGroupInfo | undefined,
  options: RecoverOptions,
): Promise<readonly Row[]> {
  const query = async (broker: BrokerInfo): Promise<Row | undefined> => {
    using admin = clientOf(broker, options, Math.min(queryTimeoutMs, options.timeout));
    const survivor = await admin
      .survivor(group?.name ?? '', { ignoreOpenPorts: true })
      .catch(absentUnlessDenied);
    return survivor && { ...survivor, clientAddress: broker.clientAddress };
  };
  const answers = await Promise.all((group?.brokers ?? []).map(query));
  return answers
    .filter((response) => response !== undefined)
    .toSorted((a, b) => b.lastTerm - a.lastTerm || b.lastIndex - a.lastIndex);
}

function clientOf(
  { clientAddress }: { readonly clientAddress: string },
  options: RecoverOptions,
  timeoutMs: number,
): AdminClient {
  return new AdminClient({
    addresses: [clientAddress],
    relays: clusterAddresses(options),
    dialer: clusterDialer(options),
    timeoutMs,
  });
}

function printSurvivors(options: OutputOptions, rows: readonly Row[]): void {
  printList(options, {
    rows,
    columns: [
      { header: 'broker', cell: (row) => row.broker },
      { header: 'last term', cell: (row) => count(row.lastTerm), align: 'right' },
      { header: 'last', cell: (row) => count(row.lastIndex), align: 'right' },
      { header: 'durable', cell: (row) => count(row.durableIndex), align: 'right' },
      { header: 'stored at', cell: timeOf },
    ],
    name: (row) => row.broker,
  });
}

function timeOf({ newestMs }: Survivor): string {
  return newestMs === undefined ? '-' : new Date(newestMs).toISOString();
}

/** Returns the data loss warnings that the operator must see before confirming the recovery. */
function consequences(chosen: Survivor): readonly string[] {
  const { broker, lastIndex, announcedIndex, voters } = chosen;
  const silent = voters.filter(({ answers }) => !answers).map(({ name }) => name);
  const missing = announcedIndex - lastIndex;
  return [
    `these voters do not respond: ${silent.join(', ')}. If one of their disks still exists, start that broker instead to avoid data loss`,
    `"${broker}" has the most complete log and would become the only member, with data up to ${timeOf(chosen)}`,
    missing > 0
      ? `at least ${several(missing, 'committed entry is', 'committed entries are')} missing from its log, and other writes acknowledged after that time may also be lost`
      : 'writes acknowledged after that time may be lost, and there is no way to determine how many',
    'this cannot be undone: the other members are removed permanently and can rejoin only with empty disks',
  ];
}
