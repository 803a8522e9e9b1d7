import { DirLock } from '../commitlog/open/dir-lock.ts';
import { threadWriter } from '../commitlog/write/log-writer.ts';
import { objectStores } from '../object-store/open.ts';
import { GrpcTransport } from '../raft/driver/transport/grpc-transport.ts';
import { systemDisk } from '../runtime/disk.ts';
import { openLevelDb } from '../store/checkpoint/state-db.ts';
import type { BrokerConfig } from '../config/types.ts';
import type { Security } from '../gateway/access/security.ts';
import type { Clock } from '../runtime/clock.ts';
import { availableBytes, memoryBudget } from '../net/memory/budget.ts';
import { processMemory } from '../runtime/process-memory.ts';
import { systemRandom } from '../runtime/random.ts';
import { ownAddresses } from './discovery.ts';
import { peerAddresses, type ReplicaPlatform } from './replica/replica.ts';

/** Returns the real disk, network and object stores for a broker's replica. */
export function machine(
  config: BrokerConfig,
  security: Security,
  clock: Clock,
): ReplicaPlatform<GrpcTransport> {
  return {
    disk: systemDisk,
    clock,
    random: systemRandom,
    lock: (dir) => DirLock.take(dir),
    writer: threadWriter,
    openDb: openLevelDb,
    openObjectStore: objectStores(config.archive?.access ?? {}),
    memory: {
      process: processMemory(availableBytes()),
      bufferBytes: memoryBudget.limitBytes + config.commitLog.cacheBytes,
    },
    openTransport: (identity) => {
      const { peerAddress: address, clientAddress } = ownAddresses(config);
      // Peers refuse a link from another cluster, so a rehearsal and the real brokers never exchange a message (R71).
      const clusterId =
        config.isRehearsal === true ? `${identity.clusterId} (rehearsal)` : identity.clusterId;
      const self = { ...identity, clusterId, address, clientAddress, site: config.site };
      const { credentials, connections } = security.peerDialer;
      const usesLanes = config.raft.transport === 'lane';
      return new GrpcTransport({
        self,
        addresses: peerAddresses(config),
        credentials,
        connections,
        usesLanes,
      });
    },
  };
}
