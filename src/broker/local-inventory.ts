import type { Logger } from 'pino';
import type { BehaviorSubject } from 'rxjs';
import type { BrokerConfig } from '../config/types.ts';
import type { Security } from '../gateway/access/security.ts';
import type { LocalProcess } from '../gateway/gateway-state.ts';
import type { ResourceStack } from '../lifecycle/resource-stack.ts';
import { systemClock, type Clock } from '../runtime/clock.ts';
import { NameServerClientLists } from './name-server-clients.ts';
import type { Replica } from './replica/replica.ts';
import { TopicSizeCounter } from './topic-sizes.ts';

interface InventoryParts {
  readonly clock: Clock;
  readonly replica: Replica;
  readonly security: Security;
  readonly logger: Logger;
  readonly stack: ResourceStack;
}

/** Creates the sources from which a broker reports its topic sizes, its configuration and its NameServers' clients. */
export function localInventory(
  config$: BehaviorSubject<BrokerConfig>,
  { clock, replica, security, logger, stack }: InventoryParts,
): Pick<LocalProcess, 'topicSizes' | 'settings' | 'nameServers'> {
  const { store, queueFiles } = replica;
  const source = {
    state: { topics: { all: () => store.state.topics.all() } },
    queues: store.queues,
    queueFiles,
  };
  const counter = new TopicSizeCounter(source, systemClock, (err, topic) =>
    logger.warn({ err, topic }, 'the size of a topic could not be measured'),
  );
  stack.use(counter);
  return {
    topicSizes: async () => {
      const { topics, isCounting } = await counter.sizes();
      const held = new Map(replica.usage?.heldTopics()?.map((one) => [one.topic, { held: one }]));
      return {
        topics: topics.map((size) => ({
          ...size,
          ...held.get(size.name),
          archivedBytes: store.state.archive.bytesOf([size.name]),
        })),
        isCounting,
      };
    },
    settings: () => config$.value.settings ?? [],
    nameServers: stack.use(
      new NameServerClientLists(clock, () => config$.value.namesrv, security.namesrvDialer),
    ),
  };
}
