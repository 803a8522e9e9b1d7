import { absentMembers, modeOf, type BrokerGroupMode } from '../../model/cluster.ts';
import { factsOf } from '../../client/admin/facts.ts';
import { isForbidden, type BrokerGroupFacts } from '../../client/admin/findings.ts';
import { withAdmin } from '../shared/cluster-client.ts';
import { formatOf, note, printList, type OutputOptions } from '../shared/format.ts';
import type { ClusterOptions } from '../shared/options.ts';
import { count, type Column } from '../shared/table.ts';
import { askerOf } from './ask-broker.ts';
import type { BrokerStatus, SeedingStatus } from '../../model/brokers.ts';

/**
 * One row of `flotilla cluster status`, which combines a broker's NameServer registration with the status that the broker itself
 * reports. The status fields are null if the broker did not respond.
 */
interface BrokerRow {
  readonly group: string;
  /** The mode of the broker's broker group: open, draining, read-only, leaving or retired. */
  readonly groupMode: BrokerGroupMode;
  readonly name: string;
  /** The address that clients connect to. Empty if the broker is not registered with a NameServer. */
  readonly clientAddress: string;
  readonly peerAddress: string;
  readonly registered: boolean;
  readonly reachable: boolean;
  /** The error code of the status request to this broker, or null if the request succeeded. */
  readonly error: string | null;
  readonly role: string | null;
  readonly membership: string | null;
  /** The broker's mode, such as open or drained. Null if the broker group's leader did not report the mode. */
  readonly mode: string | null;
  /** Whether the broker is a standby, which serves no clients. */
  readonly standby: boolean;
  readonly term: number | null;
  readonly lastIndex: number | null;
  readonly durableIndex: number | null;
  readonly commitIndex: number | null;
  readonly appliedIndex: number | null;
  /** The index of the last log entry that retention has deleted. The broker's log starts with the next entry. */
  readonly floorIndex: number | null;
  readonly seeding: SeedingStatus | null;
  readonly durability: string | null;
  /**
   * The state of the broker's log. `damaged` means that some entries are unreadable or are being fetched again from other
   * replicas.
   */
  readonly log: 'whole' | 'damaged' | null;
  readonly ready: boolean;
  /** The broker's software version. Brokers on early releases do not report their version, start time or disk usage. */
  readonly version: string | null;
  readonly startedAtMs: number | null;
  readonly diskUsedPercent: number | null;
}

const noStatus = {
  role: null,
  membership: null,
  mode: null,
  term: null,
  lastIndex: null,
  durableIndex: null,
  commitIndex: null,
  appliedIndex: null,
  floorIndex: null,
  seeding: null,
  durability: null,
  log: null,
  ready: false,
  version: null,
  startedAtMs: null,
  diskUsedPercent: null,
};

function reportedFields(status: BrokerStatus): Partial<BrokerRow> {
  const {
    name: _name,
    group: _group,
    leader: _leader,
    clockMs: _clockMs,
    storeTimeLeadMs: _storeTimeLeadMs,
    notices: _notices,
    seeding,
    faulty,
    damagedRanges,
    sendLatency: _sendLatency,
    clients: _clients,
    diagnostics: _diagnostics,
    version = null,
    startedAtMs = null,
    diskUsedPercent = null,
    ...own
  } = status;
  const log = faulty || damagedRanges > 0 ? 'damaged' : 'whole';
  return { ...own, log, seeding: seeding ?? null, version, startedAtMs, diskUsedPercent };
}

function rowsOf({ group, statuses, members, errors }: BrokerGroupFacts): readonly BrokerRow[] {
  const listed = new Set(group.brokers.map(({ name }) => name));
  const known = members?.members ?? absentMembers(group).map((name) => ({ name, address: undefined }));
  const forgotten = known.flatMap(({ name, address = '' }) =>
    listed.has(name) ? [] : [{ name, clientAddress: '', peerAddress: address, live: false }],
  );
  const all = [...group.brokers, ...forgotten].toSorted((a, b) => (a.name < b.name ? -1 : 1));
  return all.map(({ name, clientAddress, peerAddress, live }) => {
    const status = statuses.find((one) => one.name === name);
    const error = errors?.get(name)?.code ?? null;
    return {
      group: group.name,
      groupMode: modeOf(group),
      name,
      clientAddress,
      peerAddress,
      registered: live,
      reachable: status !== undefined || error === 'FORBIDDEN',
      error,
      ...noStatus,
      ...(status === undefined ? {} : reportedFields(status)),
      mode: members?.members.find((member) => member.name === name)?.mode ?? null,
      standby: group.brokers.some((each) => each.name === name && each.standby === true),
    };
  });
}

function orDash(value: number | string | null): string {
  if (value === null) return '-';
  return typeof value === 'number' ? count(value) : value;
}

function groupWithMode({ group, groupMode }: BrokerRow): string {
  return groupMode === 'open' ? group : `${group} (${groupMode})`;
}

function readiness({ ready, seeding, error }: BrokerRow): string {
  if (error === 'FORBIDDEN') return '-';
  if (seeding === null) return ready ? 'yes' : 'no';
  const percent = Math.floor((100 * seeding.doneBytes) / Math.max(1, seeding.totalBytes));
  return `seeding ${percent}% from ${seeding.fromBroker}`;
}

const raftColumns: readonly Column<BrokerRow>[] = [
  { header: 'term', cell: (broker) => orDash(broker.term), align: 'right' },
  { header: 'floor', cell: (broker) => orDash(broker.floorIndex), align: 'right' },
  { header: 'last', cell: (broker) => orDash(broker.lastIndex), align: 'right' },
  { header: 'durable', cell: (broker) => orDash(broker.durableIndex), align: 'right' },
  { header: 'commit', cell: (broker) => orDash(broker.commitIndex), align: 'right' },
  { header: 'applied', cell: (broker) => orDash(broker.appliedIndex), align: 'right' },
  { header: 'durability', cell: (broker) => orDash(broker.durability) },
];

/** Prints the status of every broker. A broker that does not respond is listed as unreachable, and the command still succeeds. */
export async function clusterStatus(
  options: ClusterOptions & OutputOptions & { readonly wide: boolean },
): Promise<void> {
  const view = await withAdmin(options, (admin) => admin.clusterStatus());
  const facts = await Promise.all(view.groups.map((group) => factsOf(group, askerOf(options))));
  const rows = facts.flatMap(rowsOf);
  for (const { name, brokers } of view.groups)
    if (brokers.length === 0)
      note(`broker group "${name}" has no running brokers: see \`flotilla cluster health\``);
  if (facts.some(isForbidden)) note('not permitted: only administrators can read the status of brokers');
  // Scripts select columns by position, so only a table on a terminal omits any.
  const isWide = options.wide || !process.stdout.isTTY || formatOf(options) !== 'table';
  printList(options, {
    rows,
    columns: [
      { header: 'group', cell: groupWithMode },
      { header: 'broker', cell: (broker) => broker.name },
      { header: 'address', cell: (broker) => broker.clientAddress || '-' },
      {
        header: 'role',
        cell: (broker) => broker.role ?? (broker.error === 'FORBIDDEN' ? 'not permitted' : 'unreachable'),
      },
      { header: 'member', cell: (broker) => (broker.standby ? 'standby' : orDash(broker.membership)) },
      { header: 'mode', cell: (broker) => orDash(broker.mode) },
      ...(isWide ? raftColumns : []),
      { header: 'log', cell: (broker) => orDash(broker.log) },
      { header: 'ready', cell: readiness },
      { header: 'version', cell: (broker) => orDash(broker.version) },
    ],
    name: (broker) => broker.name,
  });
}
