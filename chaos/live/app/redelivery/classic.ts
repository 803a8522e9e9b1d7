import { mapDone } from '../../../../src/errors/outcome.ts';
import { commitOffsets, pull } from '../../../../src/gateway/operations/classic-queues.ts';
import type { OffsetCommit } from '../../../../src/model/classic/queues.ts';
import { messageView } from '../../../../src/model/message/message-record.ts';
import type { Redelivery } from './journal.ts';
import type { KillRequests } from './kill-requests.ts';
import type { QueuePositions } from './queue-positions.ts';
import { isExempt } from './scope.ts';

/** Makes a classic consumer group pull every message twice, as it does after a rebalance with an uncommitted offset. */
export function repeatPulls(
  record: (redelivery: Redelivery) => void,
  kills: KillRequests,
  positions: QueuePositions,
): void {
  const original = { ...pull };
  const run: typeof pull.run = (leader, request, reply) =>
    original.run(leader, request, (outcome) =>
      reply(
        mapDone(outcome, (result) => {
          const { group, topic, offset } = request;
          if (group === '' || isExempt(group) || result.status !== 'found') return result;
          const position = positions.find(request) ?? positions.begin(request, offset);
          const firstNew = Math.max(offset, position.pulled);
          for (const each of result.records)
            if (messageView.queueOffset(each.record, 0) < firstNew)
              record({ topic, id: messageView.messageId(each.record, 0) });
          if (result.next <= firstNew) return result;
          position.pulled = result.next;
          return { ...result, next: firstNew };
        }),
      ),
    );
  Object.assign(pull, { run });
  loseCommits(positions, kills);
}

/** Discards a consumer group's commits while the application is being killed, as if it had died just before it sent them. */
function loseCommits(positions: QueuePositions, kills: KillRequests): void {
  const original = { ...commitOffsets };
  const isLost = (commit: OffsetCommit): boolean => {
    const position = positions.find(commit);
    if (position === undefined) return false;
    const messages = Math.max(0, commit.offset - position.processed);
    position.processed += messages;
    return kills.withhold(`${commit.group} ${commit.topic}`, messages) !== undefined;
  };
  const run: typeof commitOffsets.run = (leader, request, reply) => {
    const commits = request.commits.filter((commit) => !isLost(commit));
    return original.run(leader, { ...request, commits }, (outcome) =>
      reply(
        mapDone(outcome, (problems) =>
          request.commits.map(
            (commit) => problems[commits.indexOf(commit)] ?? 'the chaos harness has discarded the commit',
          ),
        ),
      ),
    );
  };
  Object.assign(commitOffsets, { run });
}
