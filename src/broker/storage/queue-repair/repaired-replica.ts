import type { CommitLog } from '../../../commitlog/commit-log.ts';
import type { QueueRange } from '../../../commitlog/queue-transfer/remote-files.ts';
import { isStandby } from '../../../raft/core/membership/config-stack.ts';
import type { Member, NodeId } from '../../../raft/core/types.ts';
import type { RaftNode } from '../../../raft/driver/raft-node.ts';
import { delay, type Clock } from '../../../runtime/clock.ts';
import type { Store } from '../../../store/store.ts';
import type { RepairedReplica } from './queue-repair.ts';
import { pageTopic } from '../../../model/delayed-messages.ts';

const pollMs = 100;

interface ReplicaParts {
  readonly clock: Clock;
  readonly log: CommitLog;
  readonly store: Store;
  readonly node: RaftNode;
}

interface Replay {
  readonly clock: Clock;
  readonly store: {
    readonly appliedIndex: number;
    readonly state: { readonly floor: { readonly index: number } };
  };
  readonly node: Pick<RaftNode, 'status' | 'leaderCommit'>;
}

export function repairedReplica(parts: ReplicaParts): RepairedReplica {
  const { log, store, node } = parts;
  return {
    floor: () => log.floor.end,
    diskFull: () => node.status().diskFull,
    peers: () => repairPeers(node),
    caughtUp: (signal) => caughtUp(parts, signal),
    needed: () => needed(store),
    setIncomplete: (incomplete) => node.notify({ kind: 'incomplete', incomplete }),
  };
}

/** Returns the other members. The leader comes first, because it has every entry, and the distant standbys come last. */
export function repairPeers(node: RaftNode): NodeId[] {
  const { config, leader } = node.status();
  const rank = (member: Member): number => (member.id === leader ? -1 : Number(isStandby(config, member)));
  const others = config.members.filter(({ id }) => id !== node.options.id);
  return others.toSorted((a, b) => rank(a) - rank(b)).map(({ id }) => id);
}

/**
 * The snapshot at a floor predates the trims that allowed that floor, so a seeded, rebuilt or restored state lists deleted messages
 * until the log has been replayed. A new leader's commit index is stale until its first entry commits, so a leader waits for its
 * last entry. The target index never rises, because a busy replica would never reach it.
 */
export async function caughtUp({ clock, store, node }: Replay, signal: AbortSignal): Promise<void> {
  for (let target = Infinity; !signal.aborted; await delay(clock, pollMs, signal)) {
    const { role, leader, commit, last, floor, seeding } = node.status();
    const leads = role === 'leader';
    if (seeding !== undefined || (!leads && store.state.floor.index < floor)) target = Infinity;
    else if (leads) target = Math.min(target, last);
    else target = Math.min(target, leader === undefined ? commit : Math.max(commit, node.leaderCommit));
    if (store.appliedIndex >= target) return;
  }
}

function* needed(store: Store): Generator<QueueRange> {
  const { state, queues } = store;
  if (!state.keepsBelowFloor) return;
  for (const name of [pageTopic, ...state.topics.live.keys()])
    for (const at of state.topics.get(name)?.ends.keys() ?? []) {
      const topic = state.topics.get(name);
      // The caller pauses between queues, so the topic may be gone, and a seed may have replaced the state.
      if (topic === undefined || store.state !== state) break;
      const queueId = topic.firstQueue + at;
      const [from, end] = [state.archive.localFrom(topic, queueId), topic.maxOffset(queueId)];
      if (from < end)
        yield { topic: name, queueId, from, to: Math.min(end, queues.minOffset(name, queueId)) };
    }
}
