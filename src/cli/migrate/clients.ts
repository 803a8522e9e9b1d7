/** Finds the clients that still use RocketMQ. */
import { z } from 'zod';
import { getConsumerConnections, getProducerConnections } from '../../classic-client/requests/admin.ts';
import { searchOffset } from '../../classic-client/requests/consume.ts';
import { bodyOf } from '../../classic-client/request.ts';
import { heartbeatTopic } from './inventory.ts';
import { inParallel } from './lists.ts';
import { ifSupported, type SourceCluster } from './source.ts';
import { groupsOf, type MovingTopic } from './survey.ts';

/** A proxy forgets a consumer after this time without a heartbeat. */
const heartbeatExpiryMs = 120_000;
const readHeartbeat = bodyOf(
  z.object({
    heartbeatType: z.string(),
    group: z.string(),
    clientId: z.string(),
    lastUpdateTimestamp: z.number(),
  }),
);
type Heartbeat = ReturnType<typeof readHeartbeat>;

/** Returns the ids of each consumer group's connected consumers. */
export async function consumersOf(
  source: SourceCluster,
  groups: readonly string[],
): Promise<Map<string, string[]>> {
  const proxied = await proxiedConsumers(source);
  const entries = await inParallel(groups, async (group): Promise<[string, string[]]> => {
    const lists = await source.callAll(getConsumerConnections(group));
    const clients = [
      ...lists.flatMap((list) => list?.connectionSet ?? []),
      ...proxied.filter((heartbeat) => heartbeat.group === group),
    ];
    return [group, [...new Set(clients.map(({ clientId }) => clientId))].toSorted()];
  });
  return new Map(entries);
}

/**
 * Brokers do not know the consumers behind a proxy in cluster mode. Proxies share their consumers' heartbeats through a topic,
 * which may be in another cluster of the same NameServers.
 */
async function proxiedConsumers(source: SourceCluster): Promise<Heartbeat[]> {
  const sinceMs = Date.now() - heartbeatExpiryMs;
  const latest = new Map<string, Heartbeat>();
  await inParallel(await source.brokersOf(heartbeatTopic), async (brokerName) => {
    const queue = { topic: heartbeatTopic, brokerName, queueId: 0 };
    const from = await source.call(brokerName, searchOffset(queue, sinceMs));
    for await (const message of source.scan(queue, from)) {
      const heartbeat = readHeartbeat(message);
      const key = `${heartbeat.group} ${heartbeat.clientId}`;
      if (heartbeat.lastUpdateTimestamp >= (latest.get(key)?.lastUpdateTimestamp ?? sinceMs))
        latest.set(key, heartbeat);
    }
  });
  return [...latest.values()].filter(({ heartbeatType }) => heartbeatType === 'REGISTER');
}

/** Describes the consumers of the topics that are connected to RocketMQ. Returns '' if there are none. */
export async function connectedConsumers(
  source: SourceCluster,
  topics: readonly MovingTopic[],
): Promise<string> {
  return [...(await consumersOf(source, groupsOf(topics)))]
    .filter(([, clients]) => clients.length > 0)
    .map(([group, clients]) => `${group} (${clients.join(', ')})`)
    .join('; ');
}

/** Returns the connected producer groups, or undefined if this RocketMQ release does not list them. */
export async function producerGroups(source: SourceCluster): Promise<string[] | undefined> {
  const tables = await source.callAll(ifSupported(getProducerConnections()));
  if (tables.includes(undefined)) return undefined;
  const connected = tables
    .flatMap((table) => Array.from(table ?? []))
    .filter(([, clients]) => clients.length > 0);
  const groups = new Set(connected.map(([group]) => group));
  groups.delete('CLIENT_INNER_PRODUCER');
  return [...groups].toSorted();
}
