import { AdminClient } from '../../client/admin/admin-client.ts';
import {
  certificateProblem,
  expiryText,
  processProblems,
  registrationAdvice,
  tlsAdvice,
} from '../../client/admin/process-findings.ts';
import type { BrokerStatus } from '../../model/brokers.ts';
import type { Diagnostics } from '../../model/diagnostics.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import {
  absentMembers,
  type BrokerGroupInfo,
  type BrokerInfo,
  type ClusterView,
} from '../../model/cluster.ts';
import type { GroupMembers } from '../../model/members.ts';
import { workersAdvice } from '../../model/workers-advice.ts';
import type { Dialer } from '../../net/dialer.ts';
import type { Check } from './check.ts';
import type { Topology } from './site.ts';

/** The maximum tolerated clock skew between brokers. Skew matters because delayed delivery and retention use the leader's clock. */
const maxClockSkewMs = 1000;
/**
 * The number of times that each probe request is sent. A single request would overstate the latency, because the first round trip
 * includes connection setup.
 */
const rounds = 3;

interface ProbeOptions {
  readonly timeoutMs: number;
  readonly dialer: Dialer;
  /** The servers that relay a request if this machine cannot connect to the broker. */
  readonly relays?: readonly string[];
}

/** A broker's clock relative to this machine's clock. */
export interface ClockReading {
  readonly name: string;
  /** The broker's time minus this machine's time. The value is positive if the broker's clock is ahead. */
  readonly offsetMs: number;
  /** Maximum measurement error of `offsetMs`. */
  readonly errorMs: number;
}

interface TimedResponse<T> {
  readonly value: T;
  readonly roundTripMs: number;
  readonly atMs: number;
  /** The address of the server that relayed the request, or undefined if the request was direct. */
  readonly relay: string | undefined;
}

/** Checks that this machine can reach the servers at the given addresses, and every broker that those servers list, directly or through a relay. */
export async function checkNetwork(
  addresses: readonly string[],
  probeOptions: ProbeOptions,
): Promise<Topology & { readonly checks: readonly Check[] }> {
  const responses = await Promise.all(
    addresses.map(async (address) => ({
      address,
      response: await probe(address, probeOptions, (admin) => admin.clusterStatus()),
    })),
  );
  const views = new Map(
    responses.flatMap(({ address, response }) =>
      response instanceof FlotillaError ? [] : [[address, response.value] as const],
    ),
  );
  const given = responses.map(({ address, response }) => reached({ name: address, address }, response));
  const nameServers = await Promise.all(
    responses
      .filter(({ response }) => !(response instanceof FlotillaError))
      .map(async ({ address }) => {
        const response = await probe(address, probeOptions, (admin) => admin.nameServerDiagnostics());
        return response instanceof FlotillaError ? [] : checkProcess(address, response.value);
      }),
  );
  const { checks, groups } = await checkBrokers([...views.values()], { ...probeOptions, relays: addresses });
  return { checks: [...given, ...nameServers.flat(), ...checks], views, groups };
}

async function checkBrokers(
  views: readonly ClusterView[],
  probeOptions: ProbeOptions,
): Promise<{ readonly checks: readonly Check[]; readonly groups: readonly GroupMembers[] }> {
  // A standby site's NameServer may list only the standbys, so the longest list of brokers wins.
  const listed = views.flatMap((view) => view.groups).sort((a, b) => a.brokers.length - b.brokers.length);
  const groups = new Map(listed.map((group) => [group.name, group]));
  const brokers = [...groups.values()].flatMap((group) => group.brokers);
  const probes = await Promise.all(brokers.map((broker) => probeBroker(broker, probeOptions)));
  const clocks = probes.flatMap(({ clock }) => clock ?? []);
  const members = await Promise.all(
    Array.from(groups.values(), (group) => checkMembers(group, probeOptions)),
  );
  return {
    checks: [
      ...[...probes, ...members].flatMap(({ checks }) => checks),
      ...(clocks.length === 0 ? [] : [checkClocks(clocks)]),
    ],
    groups: members.flatMap(({ reported }) => reported ?? []),
  };
}

async function probeBroker(
  { name, clientAddress }: BrokerInfo,
  probeOptions: ProbeOptions,
): Promise<{ readonly checks: readonly Check[]; readonly clock?: ClockReading }> {
  const response = await probe(clientAddress, probeOptions, (admin) => admin.brokerStatus());
  const check = reached({ name: `${name} at ${clientAddress}`, address: clientAddress }, response);
  if (response instanceof FlotillaError || response.value.clockMs === 0) return { checks: [check] };
  const { value, roundTripMs, atMs } = response;
  const clock = { name, offsetMs: value.clockMs - atMs, errorMs: roundTripMs / 2 };
  return { checks: [check, ...checkProcess(name, value.diagnostics), ...checkCores(value)], clock };
}

/** Repeats a broker's suggestion to use gateway workers. A busy broker is not faulty, so the check passes. */
export function checkCores({ name, notices = [] }: Pick<BrokerStatus, 'name' | 'notices'>): readonly Check[] {
  return notices
    .filter((notice) => notice.endsWith(workersAdvice))
    .map((notice) => ({ check: 'cores', found: `${name}: ${notice}` }));
}

/** Turns a server's diagnostics into check results: one for each certificate, with its expiry date, and one for each other problem. */
function checkProcess(name: string, diagnostics: Diagnostics | undefined): readonly Check[] {
  if (diagnostics === undefined) return [];
  const nowMs = Date.now();
  const certificates = diagnostics.certificates.map((certificate) => {
    const [what, next] = certificateProblem(certificate, nowMs) ?? [expiryText(certificate, nowMs)];
    return { check: 'certificate', found: `${name}: ${what}`, next };
  });
  const others = processProblems({ ...diagnostics, certificates: [] }, nowMs);
  return [
    ...certificates,
    ...others.map(([what, next]) => ({ check: 'process', found: `${name}: ${what}`, next })),
  ];
}

/**
 * Reports the members of a broker group that are down or not registered with a NameServer. The member list comes from the group's
 * leader, because NameServers stop listing a broker that is down.
 */
async function checkMembers(
  info: BrokerGroupInfo,
  probeOptions: ProbeOptions,
): Promise<{ readonly checks: readonly Check[]; readonly reported?: GroupMembers }> {
  const { name: group, brokers } = info;
  const unregistered = (name: string, next: string): Check => ({
    check: 'network',
    found: `${name} is not registered with the NameServer`,
    next,
  });
  const responses = await Promise.all(
    brokers.map(({ clientAddress }) =>
      probe(clientAddress, probeOptions, (admin) => admin.groupMembers(group)),
    ),
  );
  const leading = responses.find((response) => !(response instanceof FlotillaError));
  const check = 'network';
  if (responses.some((response) => FlotillaError.is(response, 'FORBIDDEN')))
    return { checks: absentMembers(info).map((name) => unregistered(name, 'ask an administrator')) };
  if (leading === undefined || leading instanceof FlotillaError)
    return {
      checks: [
        { check, found: `broker group ${group} has no leader`, next: 'see `flotilla cluster health`' },
      ],
    };
  const { leader, members } = leading.value;
  const unlisted = members.filter(
    ({ name, alive }) => alive && brokers.every((broker) => broker.name !== name),
  );
  const down = members
    .filter(({ alive }) => !alive)
    .map(({ name }) => ({
      check,
      found: `${name} does not respond to ${leader}, the leader of ${group}`,
      next: "start it, or allow traffic between the brokers' peer ports",
    }));
  const checks = [...down, ...unlisted.map(({ name }) => unregistered(name, registrationAdvice))];
  return { checks, reported: leading.value };
}

/**
 * Sends a request several times and returns the response with the shortest round trip, because that response gives the most
 * accurate reading of the server's clock.
 */
async function probe<T>(
  address: string,
  options: ProbeOptions,
  request: (admin: AdminClient) => Promise<T>,
): Promise<TimedResponse<T> | FlotillaError> {
  let relay: string | undefined;
  using admin = new AdminClient({ ...options, addresses: [address], onRelay: (used) => (relay = used) });
  let best: TimedResponse<T> | undefined;
  try {
    for (let round = 0; round < rounds; round++) {
      relay = undefined;
      const startMs = performance.now();
      const value = await request(admin);
      const roundTripMs = performance.now() - startMs;
      if (best === undefined || roundTripMs < best.roundTripMs)
        best = { value, roundTripMs, atMs: Date.now() - roundTripMs / 2, relay };
    }
  } catch (error) {
    if (!(error instanceof FlotillaError)) throw error;
    return error;
  }
  return best ?? new FlotillaError('INTERNAL', 'no request was sent');
}

function reached(
  { name, address }: { readonly name: string; readonly address: string },
  response: TimedResponse<unknown> | FlotillaError,
): Check {
  const check = 'network';
  if (!(response instanceof FlotillaError)) {
    const path = response.relay === undefined ? '' : `, but only through ${response.relay}`;
    return { check, found: `${name} responds in ${response.roundTripMs.toFixed(1)} ms${path}` };
  }
  const { code, message, next } = response;
  if (code === 'FORBIDDEN')
    return { check, found: `${name} responds; not permitted: further checks require an administrator` };
  if (code !== 'UNREACHABLE') return { check, found: `${name}: ${message}`, next };
  const reason = message.slice(message.indexOf(`${address}: `) + address.length + 2);
  return {
    check,
    found: `${name} does not respond: ${reason}`,
    next: tlsAdvice(reason) ?? 'start it, or allow traffic from this machine to its port',
  };
}

const noClock: ClockReading = { name: '', offsetMs: 0, errorMs: 0 };

/** Compares the brokers' clocks with each other. This machine's clock does not affect the result. */
export function checkClocks(clocks: readonly ClockReading[]): Check {
  const sorted = clocks.toSorted((a, b) => a.offsetMs - b.offsetMs);
  const [last = noClock] = sorted;
  const first = sorted.at(-1) ?? noClock;
  const apartMs = first.offsetMs - last.offsetMs;
  const errorMs = first.errorMs + last.errorMs;
  const found = `the brokers' clocks differ by ${Math.round(apartMs)} ms (± ${Math.ceil(errorMs)} ms)`;
  if (apartMs - errorMs <= maxClockSkewMs) return { check: 'clocks', found };
  const next = `synchronize the clocks (chrony, systemd-timesyncd): ${first.name} is ahead of ${last.name}`;
  return { check: 'clocks', found, next };
}
