import type { ClusterDirectory } from '../gateway/view/directory.ts';
import type { BrokerConfig } from '../config/types.ts';
import { isDrained, isStandby } from '../raft/core/membership/config-stack.ts';
import type { GroupConfig, Member } from '../raft/core/types.ts';
import type { Clock } from '../runtime/clock.ts';
import type { Replica } from './replica/replica.ts';
import type { BrokerInfo } from '../model/cluster.ts';

const refreshMs = 100;

interface LocalViewDeps {
  readonly config: Pick<BrokerConfig, 'group' | 'name' | 'members'>;
  readonly clock: Pick<Clock, 'every'>;
  readonly replica: Replica;
  readonly directory: ClusterDirectory;
}

/**
 * Keeps this process's routing information (the cluster directory) up to date with the state of the local broker group. Leader and
 * topic changes are copied immediately, and other changes within 100 ms. The NameServers supply details that this broker lacks, such as a
 * member's address. While this broker is not a member of its broker group, the directory uses only data from the NameServers.
 */
export function followOwnGroup(deps: LocalViewDeps): Disposable & { lead(): void } {
  let shown = '';
  const refresh = (): void => {
    const { config, replica, directory } = deps;
    const { node, store, membership } = replica;
    const { term, leader } = node.soft;
    const { format } = node;
    const brokerGroups = store.state.brokerGroups.names;
    const mode = store.state.brokerGroups.modeOf(config.group);
    const inside = membership === 'voter' || membership === 'learner';
    const brokers = node.config.members.flatMap((member) => describe(member, deps));
    const members = node.config.members.map(({ id }) => id);
    const known = [...members, ...brokers.map((broker) => Object.entries(broker).join(' '))].join();
    const now = inside
      ? `${term} ${leader ?? ''} ${known} ${store.topicsVersion} ${format} ${mode} ${brokerGroups.join()}`
      : '';
    if (now === shown) return;
    shown = now;
    const { topics, topicsVersion } = store;
    directory.setLocal(
      inside
        ? {
            group: config.group,
            term,
            leader,
            brokers,
            members,
            topics,
            topicsVersion,
            format,
            brokerGroups,
            mode,
          }
        : undefined,
    );
  };
  const subscription = deps.replica.node.soft$.subscribe(refresh);
  subscription.add(
    deps.replica.store.topicChanges$.subscribe((delta) => {
      if (!deps.directory.changeLocalTopics(delta)) refresh();
    }),
  );
  const timer = deps.clock.every(refreshMs, refresh);
  return {
    // A new leader may have just raised the data format.
    lead: refresh,
    [Symbol.dispose]: () => {
      timer[Symbol.dispose]();
      subscription.unsubscribe();
    },
  };
}

/**
 * Returns a member's addresses and liveness as a one-element array, or an empty array if its addresses are unknown. The addresses
 * that the member itself reports take precedence over the configuration file, which may be out of date.
 */
function describe(member: Member, { config, replica }: LocalViewDeps): readonly BrokerInfo[] {
  const { id: name, address } = member;
  const { transport } = replica;
  const configured = config.members.find((each) => each.name === name);
  const flags = flagsOf(member, replica.node.config);
  if (name === config.name) return configured === undefined ? [] : [{ ...configured, live: true, ...flags }];
  const peerAddress = transport.found(name)?.address ?? configured?.peerAddress ?? address;
  const clientAddress = transport.clientAddressOf(name) ?? configured?.clientAddress;
  if (peerAddress === undefined || clientAddress === undefined) return [];
  return [{ name, peerAddress, clientAddress, live: transport.reachable(name), ...flags }];
}

function flagsOf(member: Member, config: GroupConfig): Pick<BrokerInfo, 'drained' | 'standby'> {
  return { ...(isDrained(member) && { drained: true }), ...(isStandby(config, member) && { standby: true }) };
}
