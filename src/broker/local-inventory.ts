import type { Logger } from 'pino';
import type { BehaviorSubject } from 'rxjs';
import type { BrokerConfig } from '../config/types.ts';
import { maySeeTopic } from '../gateway/access/rights.ts';
import type { Security } from '../gateway/access/security.ts';
import type { LocalProcess } from '../gateway/gateway-state.ts';
import type { ResourceStack } from '../lifecycle/resource-stack.ts';
import { systemClock, type Clock } from '../runtime/clock.ts';
import { NameServerClientLists } from './name-server-clients.ts';
import type { Replica } from './replica/replica.ts';
import { TopicSizeCounter } from './topic-sizes.ts';
import { namesInPage } from '../model/util/list-page.ts';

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
): Required<Pick<LocalProcess, 'topicSizes' | 'settings' | 'nameServers'>> {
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
    topicSizes: async ({ topic, page }, viewer) => {
      const isListed = (name: string): boolean =>
        (topic === '' || name === topic) && maySeeTopic(viewer, name);
      const table = store.state.topics;
      // All pages of a listing share the count that the first page starts.
      if (page === null || page.after === '') await counter.update();
      const wanted = namesInPage(table.live.keys(), page, isListed).flatMap((name) => table.get(name) ?? []);
      const { topics, isCounting } = counter.sizesOf(wanted);
      return {
        topics: topics.map((size) => {
          const held = replica.usage?.heldBy(size.name);
          return { archivedBytes: store.state.archive.bytesOf([size.name]), ...size, ...(held && { held }) };
        }),
        isCounting,
      };
    },
    settings: () => config$.value.settings ?? [],
    nameServers: stack.use(
      new NameServerClientLists(clock, () => config$.value.namesrv, security.namesrvDialer),
    ),
  };
}
