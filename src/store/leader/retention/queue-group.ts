import { done } from '../../../errors/outcome.ts';
import { queueGroup } from '../../../model/jms.ts';
import type { Reply } from '../../api.ts';
import { encodeCommand } from '../../commands/commands.ts';
import { addRecord } from '../command-work.ts';
import type { LeaderContext } from '../context.ts';
import { noTopic } from '../refusals.ts';
import { admittedBegin } from '../waiting-receives/begin-work.ts';
import { commandsInFlight } from './in-flight.ts';
import type { ByUser } from '../../../model/quotas.ts';

/**
 * Starts the consumer group of a JMS queue on behalf of its future consumers. If the sender has not declared a queue, the group is
 * implicit, and starts only on a topic without consumer groups.
 */
export function beginQueueGroup(
  context: LeaderContext,
  { name, isDeclared, user = '' }: ByUser<{ readonly name: string; readonly isDeclared: boolean }>,
  reply: Reply<null>,
): void {
  const topic = context.state.topics.get(name);
  if (topic === undefined) return context.reads.read(reply, () => noTopic(name));
  const group = queueGroup(name);
  const isConsumed = (): boolean => (isDeclared ? topic.isConsumedBy(group) : topic.groups.size > 0);
  if (isConsumed()) return context.reads.read(reply, () => done(null));
  const begin = admittedBegin(context, { topic, group }, user, (failure) => reply(failure ?? done(null)));
  context.workQueue.submit({
    bytes: begin.bytes + 256,
    emit(draft) {
      if (isConsumed() || topic.deleted) return true;
      if (isDeclared) return begin.emit(draft);
      if (commandsInFlight(context, draft, topic).some((command) => 'group' in command)) return true;
      const before = draft.recordCount;
      begin.emit(draft);
      if (draft.recordCount > before) addRecord(draft, encodeCommand({ kind: 'markImplicitGroup', name }));
      return true;
    },
    applied: () => begin.applied(),
    failed: (outcome) => begin.failed(outcome),
  });
}
