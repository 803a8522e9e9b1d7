import { readArchive } from './archive-config.ts';
import { readClassic } from './classic-config.ts';
import { neverMs } from './consumer-group-keys.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import { callProblem, isLoopback, splitAddress } from '../net/address.ts';
import { optionalProtocols } from '../net/optional-ports.ts';
import { brokerKeys, type Values } from './keys.ts';
import { resolve, settingsOf, type Sources } from './resolve.ts';
import { readDashboard } from './dashboard-config.ts';
import { autoWorkersText, resolveWorkers, thisMachine } from './gateway-workers.ts';
import { readMqtt } from './mqtt-config.ts';
import { readSecurity } from './security-config.ts';
import { securityWarnings } from './security-warnings.ts';
import { readSabotage } from './sabotage.ts';
import type { BrokerConfig, BrokerProcessSettings } from './types.ts';
import { readQuotas } from './quota-keys.ts';

type BrokerValues = Values<typeof brokerKeys>;

function refuse(message: string): never {
  throw new FlotillaError('CONFIG_INVALID', message);
}

function firstDuplicate(names: readonly string[]): string | undefined {
  return names.find((name, position) => names.indexOf(name) !== position);
}

function checkMembers(values: BrokerValues): void {
  const { members, name } = values;
  const names = members.map((member) => member.name).join(', ');
  if (!values['raft.join'] && ![1, 3, 5].includes(members.length))
    refuse(`members: a broker group must have 1, 3 or 5 brokers, not ${members.length}`);
  if (!members.some((member) => member.name === name)) {
    refuse(`members: this broker "${name}" is not among the members (${names})`);
  }
  const duplicate =
    firstDuplicate(members.map((member) => member.name)) ??
    firstDuplicate(members.flatMap((member) => [member.peerAddress, member.clientAddress]));
  if (duplicate !== undefined)
    refuse(`members: "${duplicate}" appears twice; if a broker has moved, specify its new address`);
}

/**
 * Yields a warning for each configured address that clients or other brokers probably cannot reach. These are warnings rather
 * than errors, because port forwarding may make the address reachable, and a wildcard address works on a single machine.
 */
function* reachabilityWarnings({
  name,
  members,
  namesrv,
  listen,
  peerListen,
}: BrokerValues): Generator<string> {
  const addresses = members.flatMap(({ peerAddress, clientAddress }) => [peerAddress, clientAddress]);
  for (const [key, called] of Object.entries({ members: addresses, namesrv })) {
    const fault = called.map(callProblem).find((found) => found !== undefined);
    if (fault !== undefined) yield `${key}: ${fault}`;
  }
  const own = members.find((member) => member.name === name);
  const ports = [
    { key: 'listen', at: listen, advertised: own?.clientAddress, callers: 'clients' },
    { key: 'peerListen', at: peerListen, advertised: own?.peerAddress, callers: 'brokers' },
  ];
  for (const { key, at, advertised, callers } of ports) {
    if (advertised === undefined || isLoopback(advertised) === isLoopback(at)) continue;
    yield isLoopback(at)
      ? `${key}: ${at} accepts connections from this machine only, but the address advertised to ${callers} in members is ${advertised}; to accept remote connections, listen on 0.0.0.0:${splitAddress(at).port}`
      : `${key}: ${at} accepts connections from other machines, but the address advertised to ${callers} in members is ${advertised}, which is a loopback address`;
  }
  const local = addresses.find(isLoopback);
  if (local !== undefined && !addresses.every(isLoopback))
    yield `members: ${local} can only be reached from its own machine, but the broker group spans several machines`;
}

function checkPorts(values: BrokerValues): void {
  const optional = optionalProtocols.map((protocol) => `${protocol}.listen` as const);
  const keys = ['listen', 'peerListen', 'adminListen', ...optional] as const;
  const addresses = keys.flatMap((key) => values[key] ?? []);
  const duplicate = firstDuplicate(addresses.filter((address) => splitAddress(address).port !== 0));
  if (duplicate === undefined) return;
  const clashing = keys.filter((key) => values[key] === duplicate).join(' and ');
  refuse(`${clashing} have the same address, ${duplicate}; give each its own port`);
}

function checkTimeouts(values: BrokerValues): void {
  const heartbeat = values['raft.heartbeatInterval'];
  const election = values['raft.electionTimeout'];
  if (heartbeat * 3 > election) {
    refuse(
      `raft.heartbeatInterval ${heartbeat}ms is more than a third of raft.electionTimeout ${election}ms`,
    );
  }
}

function checkDiskLimits(values: BrokerValues): void {
  const soft = values['commitLog.disk.softLimit'];
  const hard = values['commitLog.disk.hardLimit'];
  const cleanup = values['commitLog.disk.cleanupLimit'];
  if (cleanup !== undefined && cleanup >= soft)
    refuse(`commitLog.disk.cleanupLimit ${cleanup}% is not below commitLog.disk.softLimit ${soft}%`);
  if (soft >= hard)
    refuse(`commitLog.disk.softLimit ${soft}% is not below commitLog.disk.hardLimit ${hard}%`);
}

/** Removes every address of the real cluster, so that a rehearsal can use that cluster's configuration file (R71). */
function isolated(values: BrokerValues): BrokerValues {
  return {
    ...values,
    namesrv: [],
    members: values.members.filter(({ name }) => name === values.name),
    'raft.join': true,
    'archive.url': undefined,
    'classic.address': undefined,
  };
}

/** Resolves and validates a broker's configuration. @throws FlotillaError CONFIG_INVALID */
export function resolveBrokerConfig(sources: Sources): BrokerConfig & BrokerProcessSettings {
  const resolved = resolve(brokerKeys, sources);
  checkMembers(resolved.values);
  const values = resolved.values.rehearsal ? isolated(resolved.values) : resolved.values;
  checkPorts(values);
  checkTimeouts(values);
  checkDiskLimits(values);
  for (const warning of [...reachabilityWarnings(values), ...securityWarnings(values)])
    sources.onWarning?.(warning);
  const machine = thisMachine(values['memory.budgetBytes']);
  return {
    clusterName: values.cluster,
    group: values.group,
    name: values.name,
    site: values.site,
    dataDir: values.dataDir,
    listen: values.listen,
    peerListen: values.peerListen,
    adminListen: values.adminListen,
    internalAddresses: values.internalAddresses,
    dashboard: readDashboard(values),
    dashboardUrl: values.dashboardUrl,
    settings: settingsOf(brokerKeys, resolved),
    namesrv: values.namesrv,
    members: values.members,
    ...(values.rehearsal && { isRehearsal: true }),
    raft: {
      electionTimeoutMs: values['raft.electionTimeout'],
      heartbeatIntervalMs: values['raft.heartbeatInterval'],
      join: values['raft.join'],
      ...(values['raft.bootstrapUntil'] !== undefined && { bootstrapUntilMs: values['raft.bootstrapUntil'] }),
      readMode: values['raft.readMode'],
      transport: values['raft.transport'],
      preferredLeader: values['raft.preferredLeader'],
    },
    commitLog: {
      segmentBytes: values['commitLog.segmentBytes'],
      cacheBytes: values['commitLog.cacheBytes'],
      durability: values['commitLog.durability'],
      scrubBytesPerSecond: values['commitLog.scrubBytesPerSecond'],
      skipRecords: values['commitLog.skipRecords'],
      retention: {
        maxAgeMs: values['commitLog.retention.maxAge'],
        maxBytes: values['commitLog.retention.maxBytes'],
        minSegments: values['commitLog.retention.minSegments'],
      },
      disk: {
        ...(values['commitLog.disk.cleanupLimit'] !== undefined && {
          cleanupLimitPercent: values['commitLog.disk.cleanupLimit'],
        }),
        softLimitPercent: values['commitLog.disk.softLimit'],
        hardLimitPercent: values['commitLog.disk.hardLimit'],
        ballastBytes: values['commitLog.disk.ballastBytes'],
      },
    },
    archive: readArchive(values),
    security: readSecurity(values),
    classic: readClassic(values),
    quotas: readQuotas(values),
    mqtt: readMqtt(values),
    ...(values['mqtt.maxOfflineMessages'] > 0 && { maxOfflineMessages: values['mqtt.maxOfflineMessages'] }),
    amqpListen: values['amqp.listen'],
    stompListen: values['stomp.listen'],
    createTopicsOnUse: values.createTopicsOnUse,
    separateQueuesAndTopics: values.separateQueuesAndTopics,
    maxDelayMs: values['messages.maxDelay'],
    memoryBudgetBytes: values['memory.budgetBytes'],
    gatewayWorkers: resolveWorkers(values['gateway.workers'], machine, sources.onWarning),
    ...(values['gateway.workers'] === 'auto' && { autoWorkersText: autoWorkersText(machine) }),
    immediateRedeliveries: values['consumerGroups.immediateRedeliveries'],
    limits: {
      maxLeasesPerQueue: values['limits.leasesPerQueue'],
      maxWaitingPerQueue: values['limits.blockedPerQueue'],
      selectorWindow: values['limits.selectorWindow'],
      filterWindow: values['limits.filterWindow'],
    },
    reconnectGraceMs: values['consumerGroups.reconnectGrace'],
    ackTimeoutMs: values['consumerGroups.ackTimeout'],
    avoid: values['sends.avoid'],
    filterExpiryMs: values['consumerGroups.filterExpiry'],
    ...(values['consumerGroups.idleExpiry'] !== neverMs && {
      idleExpiryMs: values['consumerGroups.idleExpiry'],
    }),
    transactions: {
      firstCheckMs: values['transactions.firstCheck'],
      checkIntervalMs: values['transactions.checkInterval'],
      maxTransactionAgeMs: values['transactions.maxAge'],
    },
    maxSeries: values['metrics.maxSeries'],
    sabotage: readSabotage(sources.env),
    logLevel: values['log.level'],
    drainTimeoutMs: values.drainTimeout,
    stopTimeoutMs: values.stopTimeout,
  };
}
