import { done, mapDone, refused, type Outcome } from '../../../errors/outcome.ts';
import { formatOf, modeOf, type ClusterView } from '../../../model/cluster.ts';
import { type ClusterQueries, type Gateway } from '../../../gateway/api.ts';
import { administratorMethod, empty, unaryMethod } from '../unary-method.ts';
import { topicMessage } from '../../../proto/admin-wire.ts';
import type { BrokerGroupRemainsResponse } from '../../../proto/gen/flotilla/v1/BrokerGroupRemainsResponse.ts';
import type { ClusterStatusResponse } from '../../../proto/gen/flotilla/v1/ClusterStatusResponse.ts';
import type { DescribeLogRequest__Output } from '../../../proto/gen/flotilla/v1/DescribeLogRequest.ts';
import type { HistoryRequest__Output } from '../../../proto/gen/flotilla/v1/HistoryRequest.ts';
import { historyMessage } from '../../../proto/history-wire.ts';
import type { ReadLogRequest__Output } from '../../../proto/gen/flotilla/v1/ReadLogRequest.ts';
import type { RelocateArchiveRequest__Output } from '../../../proto/gen/flotilla/v1/RelocateArchiveRequest.ts';
import type { AdminHandlers } from './handlers.ts';
import type { ListPage } from '../../../model/util/list-page.ts';

type ClusterMethod =
  | 'ClusterStatus'
  | 'ForgetBrokerGroup'
  | 'SetBrokerGroupMode'
  | 'BrokerGroupRemains'
  | 'BrokerStatus'
  | 'History'
  | 'NameServerStatus'
  | 'DescribeLog'
  | 'RelocateArchive'
  | 'ReadLog';

export function clusterMethods(gateway: Gateway): AdminHandlers<ClusterMethod> {
  return {
    ClusterStatus: unaryMethod(gateway, ({ topics }, { page }: { page: ListPage | null }) => {
      const { view, nextPage } = topics.visibleView(page);
      return done({ nextPage, ...clusterStatus(view) });
    }),
    ForgetBrokerGroup: unaryMethod(gateway, ({ change }, { name }: { name: string }, limits) =>
      change.cluster({ action: 'cluster.forget', kind: 'broker-group', name }, limits, (admin) =>
        empty(admin.forgetBrokerGroup(name, limits)),
      ),
    ),
    SetBrokerGroupMode: unaryMethod(
      gateway,
      ({ change }, { name, mode, stored }: { name: string; mode: string; stored: string }, limits) =>
        change.cluster(
          {
            action: 'cluster.set-group-mode',
            kind: 'broker-group',
            name,
            details: { mode, ...(stored !== '' && { stored }) },
          },
          limits,
          (admin) => empty(admin.setBrokerGroupMode({ name, mode, stored }, limits)),
        ),
    ),
    BrokerGroupRemains: administratorMethod<{ name: string }, BrokerGroupRemainsResponse>(
      gateway,
      async (admin, { name }, limits) =>
        mapDone(await admin.remains(name, limits), ({ held, backlogs, ...rest }) => ({
          ...rest,
          held: [...held],
          backlogs: [...backlogs],
        })),
    ),
    BrokerStatus: administratorMethod(gateway, brokerStatus),
    History: unaryMethod(gateway, async (caller, { topic, group, sinceMs }: HistoryRequest__Output) => {
      const query = { topic: topic || undefined, group: group || undefined, sinceMs: sinceMs || undefined };
      return mapDone(await caller.history(query), historyMessage);
    }),
    NameServerStatus: administratorMethod(gateway, async (admin) =>
      (await admin.brokerStatus()).kind === 'done'
        ? refused('INVALID_ARGUMENT', 'this process is a broker, not a NameServer')
        : done({ diagnostics: await admin.diagnostics() }),
    ),
    DescribeLog: administratorMethod(gateway, async (admin, { group }: DescribeLogRequest__Output) => {
      const replica = admin.replicaOf(group);
      return replica.kind === 'done' ? replica.value.describeLog() : replica;
    }),
    RelocateArchive: unaryMethod(
      gateway,
      ({ change }, { group, takeOver }: RelocateArchiveRequest__Output, limits) =>
        change.cluster(
          { action: 'backup.relocate', kind: 'broker-group', name: group, details: { takeOver } },
          limits,
          async (admin) => {
            const replica = admin.replicaOf(group);
            return replica.kind === 'done' ? replica.value.relocateArchive(takeOver) : replica;
          },
        ),
    ),
    ReadLog: administratorMethod(gateway, readLog),
  };
}

async function readLog(
  admin: ClusterQueries,
  { group, of, index, position, offset, bytes, query }: ReadLogRequest__Output,
): Promise<Outcome<object>> {
  const replica = admin.replicaOf(group);
  if (replica.kind !== 'done') return replica;
  if (of === 'log') return done({ data: await replica.value.readLog({ of, index, bytes }) });
  if (of === 'queues') return done({ data: await replica.value.readLog({ of, query, bytes }) });
  if (of !== 'state') return refused('INVALID_ARGUMENT', 'the field "of" must be "log", "state" or "queues"');
  return done({ data: await replica.value.readLog({ of, position, offset, bytes }) });
}

function clusterStatus(view: ClusterView): ClusterStatusResponse {
  const groups = view.groups.map((group) => ({
    name: group.name,
    term: group.term,
    leader: group.leader ?? '',
    brokers: [...group.brokers],
    members: [...(group.members ?? [])],
    topics: [...group.topics.values()].map(topicMessage),
    format: formatOf(group),
    hasUnknownTopics: group.hasUnknownTopics ?? false,
    mode: modeOf(group),
  }));
  return { clusterName: view.clusterName, groups };
}

async function brokerStatus(admin: ClusterQueries): Promise<Outcome<object>> {
  const [status, diagnostics] = await Promise.all([admin.brokerStatus(), admin.diagnostics()]);
  return mapDone(status, (broker) => ({
    ...broker,
    diagnostics,
    leader: broker.leader ?? '',
    seeding: broker.seeding ?? null,
    problems: [...broker.problems],
    version: broker.version ?? '',
    startedAtMs: broker.startedAtMs ?? 0,
    sendLatency: broker.sendLatency ?? null,
    diskUsedPercent: broker.diskUsedPercent ?? 0,
    clients: broker.clients ? { count: broker.clients.count, ids: [...broker.clients.ids] } : null,
  }));
}
