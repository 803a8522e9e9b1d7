import type { Delivery } from '../../../src/client/index.ts';
import { isSubscriptionGroup } from '../../../src/model/generated-groups.ts';
import { eventually, expect } from './expect.ts';
import { createTopic, expectMessages, sendSome } from './messages.ts';
import { operatorRound, type Operator } from './operator-round.ts';

/** Adds a consumer group to a live topic and removes it, which must not affect the topic's other groups. */
export const extraGroup = operatorRound(
  { name: 'extra-group', commands: ['group set', 'group reset', 'group purge', 'group delete'] },
  async (operator) => {
    const { run, admin, name, liveTopics, random } = operator;
    const topic = random.pick(liveTopics);
    const attempts = 2 + random.below(10);
    await run('group set', name, '--max-attempts', attempts);
    expect('the maximum number of attempts', (await admin.group(name)).settings.maxAttempts, attempts);
    await run('group reset', name, '--topic', topic, '--to', random.pick(['earliest', '10s']), '--yes');
    const { queues } = await admin.group(name);
    expect("the group's topics", [...new Set(queues.map((queue) => queue.topic))], [topic]);
    await run('group purge', name, '--yes');
    const ends = new Map(queues.map(({ queueId, maxOffset }) => [queueId, maxOffset]));
    const behind = (await admin.group(name)).queues.filter(
      ({ queueId, committedOffset }) => committedOffset < (ends.get(queueId) ?? 0),
    );
    expect('the queues that kept their backlog after the purge', behind, []);
    await run('group delete', name, '--yes');
    expect('the groups after the deletion', await ownGroups(operator), []);
    return `a new group skipped ${queues.reduce((sum, { lag }) => sum + lag, 0)} messages of ${topic}`;
  },
);

export const replayAndPrune = operatorRound(
  { name: 'replay-and-prune', commands: ['group reset', 'group prune'] },
  async (operator) => {
    const { run, admin, name } = operator;
    await createTopic(operator);
    // Without its own retention, the topic may lose consumed messages before the reset.
    await admin.updateTopic({ name, retentionMs: 3_600_000 });
    const bodies = await sendSome(operator, 'replayed');
    for (const group of [name, `${name}-idle`])
      await expectMessages(operator, 'the first deliveries', bodies, { group });
    await run('group reset', name, '--topic', name, '--to', 'earliest', '--yes');
    await expectMessages(operator, 'the deliveries after the reset', bodies);
    await run('group prune', `${name}-`, '--yes');
    expect('the groups after the prune', await ownGroups(operator), [name]);
    return `one group received ${bodies.length} messages again, and another was pruned`;
  },
);

/** Pauses a consumer group of its own and, if the checked workloads have any, one of theirs. */
export const pauseGroup = operatorRound(
  { name: 'pause-group', family: 'other', commands: ['group pause', 'group resume'] },
  async (operator) => {
    const { run, admin, name, liveTopics, random } = operator;
    await createTopic(operator);
    const bodies = await sendSome(operator, 'held');
    const live = (await admin.clients()).clients
      .flatMap(({ consumes }) => consumes)
      // A JMS subscription's group may be deleted at any time.
      .filter(
        ({ topic, group }) =>
          liveTopics.includes(topic) && group !== '' && !isSubscriptionGroup(topic, group),
      );
    const groups = live.length === 0 ? [name] : [name, random.pick(live).group];
    for (const group of groups) await run('group pause', group, '--create');
    await expectMessages(operator, 'the deliveries to a paused group', []);
    for (const group of groups.toReversed()) await run('group resume', group);
    await expectMessages(operator, 'the deliveries to a resumed group', bodies);
    return `the operator paused and resumed ${groups.join(' and ')}`;
  },
);

/** A group with limits must still receive every message, also from several broker groups. */
export const limitGroup = operatorRound(
  { name: 'limit-group', family: 'other', commands: ['group set'] },
  async (operator) => {
    const { run, name } = operator;
    await createTopic(operator);
    await run('group set', name, '--max-in-flight', 8, '--max-delivery-rate', '200/s');
    const bodies = await sendSome(operator, 'limited');
    await expectMessages(operator, 'the deliveries to a limited group', bodies);
    await run('group set', name, '--max-in-flight', 0, '--max-delivery-rate', 0);
    return `a group with limits received ${bodies.length} messages`;
  },
);

export const deadLetters = operatorRound(
  { name: 'dead-letters', commands: ['dlq redrive', 'dlq discard'] },
  async (operator) => {
    const { run, admin, name } = operator;
    const failing = { settle: async (message: Delivery) => message.reject() };
    const other = { group: `${name}-other` };
    const countPending = async (): Promise<number> =>
      (await admin.deadLetters(name)).reduce((sum, { left }) => sum + left, 0);
    await createTopic(operator);
    for (const group of [name, other.group])
      await admin.resetGroup({ group, topic: name, to: 'earliest', create: true });
    const bodies = await sendSome(operator, 'rejected');
    await expectMessages(operator, "the other group's messages", bodies, other);
    await expectMessages(operator, "the failing group's messages", bodies, failing);
    await eventually('the number of dead letters', countPending, bodies.length);
    await run('dlq redrive', name);
    await expectMessages(operator, 'the redriven messages', bodies, failing);
    await expectMessages(operator, 'the redriven messages that reached another group', [], other);
    await eventually('the number of dead letters after the second failure', countPending, bodies.length);
    await run('dlq discard', name, '--yes');
    expect('the number of dead letters after the discard', await countPending(), 0);
    return `${bodies.length} dead letters were redriven to their group, and then discarded`;
  },
);

export const waitingRetries = operatorRound(
  { name: 'waiting-retries', commands: ['group retry', 'dlq discard'] },
  async (operator) => {
    const { run, admin, name } = operator;
    const failing = { settle: async (message: Delivery) => message.nack({ delayMs: 3_600_000 }) };
    await createTopic(operator);
    const bodies = await sendSome(operator, 'failed');
    await expectMessages(operator, 'the first deliveries', bodies, failing);
    await run('group retry', name);
    await expectMessages(operator, 'the retries', bodies, failing);
    await run('group retry', name, '--topic', name, '--dead-letter', '--yes');
    const pending = (await admin.deadLetters(name)).reduce((sum, { left }) => sum + left, 0);
    expect('the number of dead letters', pending, bodies.length);
    await run('dlq discard', name, '--yes');
    return `${bodies.length} waiting messages were retried early, and then dead-lettered`;
  },
);

async function ownGroups({ admin, name }: Operator): Promise<readonly string[]> {
  return (await admin.groups()).map(({ group }) => group).filter((group) => group.startsWith(name));
}
