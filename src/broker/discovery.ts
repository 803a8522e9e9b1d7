import type { Logger } from 'pino';
import { filter, firstValueFrom, timeout, type BehaviorSubject } from 'rxjs';
import type { BrokerConfig, MemberAddress } from '../config/types.ts';
import type { Security } from '../gateway/access/security.ts';
import { WatchClient } from '../gateway/view/watch-client.ts';
import type { ResourceStack } from '../lifecycle/resource-stack.ts';
import { hostResolver } from '../net/host-resolver.ts';
import type { GrpcTransport } from '../raft/driver/transport/grpc-transport.ts';
import { Registrar } from './registration/registrar.ts';
import type { Replica } from './replica/replica.ts';
import type { ShutdownDrain } from './shutdown-drain.ts';
import { limits } from '../gateway/validate/limits.ts';

/** The maximum time for which a starting broker delays opening its client port while it waits for a NameServer to respond. */
const firstResponseMs = 1000;

/** Returns the addresses that this broker advertises. They can differ from its listen addresses, which may be wildcards. */
export function ownAddresses(config: BrokerConfig): Pick<MemberAddress, 'peerAddress' | 'clientAddress'> {
  const own = config.members.find((member) => member.name === config.name);
  return own ?? { peerAddress: config.peerListen, clientAddress: config.listen };
}

/**
 * Starts watching the NameServers and waits briefly for the first response. Without that wait, clients that connect immediately
 * would not find the topics of other broker groups.
 */
export async function watchNameServers(
  { namesrv: addresses, clusterName }: BrokerConfig,
  { clock, namesrvDialer: dialer }: Security,
): Promise<WatchClient> {
  const watch = new WatchClient({ clock, addresses, clusterName, dialer });
  const responded = watch.state$.pipe(
    filter(({ reachable }) => reachable),
    timeout({ first: firstResponseMs, with: () => watch.state$ }),
  );
  if (addresses.length > 0) await firstValueFrom(responded);
  return watch;
}

export function startDiscovery(
  config$: BehaviorSubject<BrokerConfig>,
  parts: {
    logger: Logger;
    replica: Replica<GrpcTransport>;
    watch: WatchClient;
    security: Security;
    stack: ResourceStack;
    drain: Pick<ShutdownDrain, 'hasStarted'>;
  },
): void {
  const { replica, watch, security, stack, logger } = parts;
  const config = config$.value;
  const dialer = security.namesrvDialer;
  const { node, store, transport } = replica;
  const own = ownAddresses(config);
  const listed = watch.state$.subscribe(({ view }) => {
    const brokers = view.groups.find(({ name }) => name === config.group)?.brokers ?? [];
    transport.setListed(new Map(brokers.map(({ name, peerAddress }) => [name, peerAddress])));
    // Any broker can become a leader to which this broker forwards requests.
    for (const group of view.groups)
      hostResolver.prefetch(group.brokers.map(({ peerAddress }) => peerAddress));
  });
  stack.defer(() => listed.unsubscribe());
  const registrar = stack.use(
    new Registrar({
      addresses: config.namesrv,
      dialer,
      self: {
        cluster: config.clusterName,
        group: config.group,
        broker: config.name,
        clientAddress: own.clientAddress,
        peerAddress: own.peerAddress,
        ...(config.maxDelayMs !== limits.delayMs && { maxDelayMs: config.maxDelayMs }),
      },
      state: () => ({
        ...node.soft,
        // A standby that a recovery left behind stays registered, so that `cluster health` reports it.
        member:
          replica.membership === 'voter' ||
          replica.membership === 'learner' ||
          (replica.isStandby && node.status().outdated),
        members: node.config.members.map(({ id }) => id),
        // During a relocation, `store.topics` copies all topics.
        get topics() {
          return store.topics;
        },
        topicsVersion: store.topicsVersion,
        format: node.format,
        brokerGroups: store.state.brokerGroups.names,
        drained: replica.mode !== 'open' || parts.drain.hasStarted,
        standby: replica.isStandby,
        mode: store.state.brokerGroups.modeOf(config.group),
      }),
      logger,
    }),
  );
  const changes = node.soft$.subscribe(() => registrar.changed());
  changes.add(store.topicChanges$.subscribe((delta) => registrar.changeTopics(delta)));
  changes.add(
    config$.subscribe(({ namesrv }) => {
      registrar.setAddresses(namesrv);
      watch.setAddresses(namesrv);
    }),
  );
  stack.defer(() => changes.unsubscribe());
}
