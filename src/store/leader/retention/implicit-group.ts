import { done } from '../../../errors/outcome.ts';
import { queueGroup } from '../../../model/jms.ts';
import type { Reply } from '../../api.ts';
import { encodeCommand } from '../../commands/commands.ts';
import { addRecord } from '../command-work.ts';
import type { SessionContext } from '../context.ts';
import { noTopic } from '../refusals.ts';
import { BeginWork } from '../waiting-receives/begin-work.ts';
import { commandsInFlight } from './in-flight.ts';

/** Starts the consumer group of a JMS queue on behalf of its future consumers, unless the topic already has a consumer group. */
export function beginImplicitGroup(context: SessionContext, name: string, reply: Reply<null>): void {
  const topic = context.state.topics.get(name);
  if (topic === undefined) return context.reads.read(reply, () => noTopic(name));
  if (topic.groups.size > 0) return context.reads.read(reply, () => done(null));
  const begin = new BeginWork(context, { topic, group: queueGroup(name) }, (failure) =>
    reply(failure ?? done(null)),
  );
  context.workQueue.submit({
    bytes: begin.bytes + 256,
    emit(draft) {
      const isConsumed =
        topic.groups.size > 0 ||
        commandsInFlight(context, draft, topic).some((command) => 'group' in command);
      if (isConsumed || topic.deleted) return true;
      begin.emit(draft);
      addRecord(draft, encodeCommand({ kind: 'markImplicitGroup', name }));
      return true;
    },
    applied: () => begin.applied(),
    failed: (outcome) => begin.failed(outcome),
  });
}
