import type { BrokerConfig } from '../config/types.ts';
import type { BrokerStatistics } from '../fronts/front-host.ts';
import { TrafficHistory } from '../metrics/traffic-history.ts';
import type { Clock } from '../runtime/clock.ts';
import { systemDisk } from '../runtime/disk.ts';
import { LogHistory } from '../store/search/log-history.ts';
import type { Replica } from './replica/replica.ts';

/** Starts to collect the statistics that RocketMQ's administration tools request from a broker. */
export function brokerStatistics(
  { dataDir, settings = [] }: BrokerConfig,
  replica: Replica,
  clock: Clock,
): BrokerStatistics & Disposable {
  const history = new TrafficHistory(replica.store.traffic, clock);
  return {
    settings,
    totals: () => Promise.resolve({ total: { ...history.traffic.total }, ...history.midnights }),
    growths: (counter) => Promise.resolve(history.growths(counter)),
    async storage() {
      const { log, store } = replica;
      const entries = new LogHistory(log, () => store.appliedIndex);
      const [oldest] = await entries.entriesAt(entries.oldest, 1);
      return {
        ...systemDisk.space(dataDir),
        startPosition: log.floor.end,
        endPosition: log.stats.endPosition,
        oldestMs: oldest?.storeTimestampMs,
        delayedMessages: store.state.delayed.size,
      };
    },
    [Symbol.dispose]: () => history[Symbol.dispose](),
  };
}
