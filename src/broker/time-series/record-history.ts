import type { ClusterDirectory } from '../../gateway/view/directory.ts';
import type { SendTimes } from '../../metrics/send-times.ts';
import type { Readiness } from '../readiness.ts';
import type { Replica } from '../replica/replica.ts';
import { HistoryRecorder } from './recorder.ts';
import type { TaskDeps } from '../../runtime/tasks.ts';

interface BrokerParts extends TaskDeps {
  readonly replica: Replica;
  readonly readiness: Readiness;
  readonly directory: ClusterDirectory;
  readonly sendTimes: SendTimes;
}

/** A follower that has more committed entries than this left to apply is catching up, so its state does not describe the present. */
const unappliedEntriesMax = 256;

/** Starts to record the history of a running broker. */
export function recordHistory(broker: string, parts: BrokerParts): HistoryRecorder {
  const { replica, readiness, directory, sendTimes, clock, logger, onFatal } = parts;
  const { node, store, log } = replica;
  return new HistoryRecorder({
    broker,
    clock,
    store,
    sendTimes,
    view: () => directory.view,
    onViewChange: (listener) => directory.onChange(listener),
    syncTimes: () => log.stats.syncTimes,
    replicationLag() {
      const { role, last, peers } = node.status();
      return role === 'leader' ? Math.max(0, ...peers.map(({ match }) => last - match)) : undefined;
    },
    source() {
      if (readiness.failure() !== undefined) return 'none';
      if (replica.leader !== undefined) return 'leader';
      return node.leaderCommit - node.applied > unappliedEntriesMax ? 'none' : 'follower';
    },
    logger,
    onFatal,
  });
}
