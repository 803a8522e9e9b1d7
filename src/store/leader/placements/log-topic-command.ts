import { done } from '../../../errors/outcome.ts';
import type { Reply } from '../../api.ts';
import { encodeCommand } from '../../commands/commands.ts';
import type { TopicCommand } from '../../commands/topics.ts';
import { commandWork } from '../command-work.ts';
import type { SessionContext } from '../context.ts';
import { notLeader, overloaded } from '../refusals.ts';

/** Appends a topic command to the log, and replies once the command is applied. */
export function logTopicCommand(context: SessionContext, command: TopicCommand, reply: Reply<null>): void {
  const record = encodeCommand(command);
  const work = commandWork({
    bytes: record.length,
    encode: () => record,
    applied: () => reply(done(null)),
    failed: reply,
  });
  if (context.closed) reply(notLeader);
  else if (!context.workQueue.push(work)) reply(overloaded);
}
