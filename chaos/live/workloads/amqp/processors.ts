import type { Flotilla } from '../../../../src/client/index.ts';
import type { RunRandom } from '../../../history/random.ts';
import { leave, type Schedule } from '../common/stay.ts';
import { keepConnecting } from './clients.ts';
import type { Received } from './connection.ts';
import { groupOfQueue, recordDelivery, topics, type AmqpContext } from './context.ts';
import { amqpInputs, runTransaction, sdkInput, type Intent } from './transactions.ts';

const sdkGroup = 'sdk-processors';
/** Each of these consumer groups must process every message of its topic exactly once. */
export const processorGroups = [
  { group: groupOfQueue(topics.orders), topic: topics.orders },
  { group: groupOfQueue(topics.payments), topic: topics.payments },
  { group: sdkGroup, topic: topics.orders },
] as const;
const prefetch = 16;
const inputsMax = 8;
const rollbackPercent = 10;
const abandonPercent = 2;
const sdkLeaseMs = 10_000;

/** Processes a queue in one AMQP transaction after another, like a transacted JMS session. */
export function runAmqpProcessor(context: AmqpContext, topic: string, schedule: Schedule): Promise<void> {
  const { random } = schedule;
  const group = groupOfQueue(topic);
  const hasGroups = topic === topics.payments;
  return keepConnecting(context, schedule, async (connection) => {
    const consumer = context.recorder.nextProcessId('consumer');
    const waiting: Received[] = [];
    let processed = Promise.resolve();
    const processNext = async (): Promise<void> => {
      const messages = waiting.splice(0, 1 + random.below(inputsMax));
      if (messages.length === 0 || !connection.isOpen) return;
      const owner = hasGroups
        ? { consumer, messageGroups: messages.map(({ messageGroup }) => messageGroup) }
        : undefined;
      const result = await runTransaction(
        context,
        { owner, ...amqpInputs(connection, messages) },
        {
          group,
          intent: intentOf(random),
          random,
        },
      );
      // The prefetched messages would overtake those that were rolled back.
      if (hasGroups && result.kind !== 'done') await leave(connection, random);
      else receiver.add_credit(messages.length);
    };
    const receiver = connection.receive({ source: topic, autoaccept: false, credit_window: 0 }, (message) => {
      recordDelivery(context, group, message.value);
      waiting.push(message);
      processed = processed.then(processNext);
    });
    receiver.add_credit(prefetch);
    await connection.closed;
    await processed;
  });
}

/** Processes each order with the SDK's atomic step. Some handlers fail before the step. */
export async function runSdkProcessor(
  context: AmqpContext,
  client: Flotilla,
  { random, signal }: Schedule,
): Promise<void> {
  const group = sdkGroup;
  await client.consumer(topics.orders, { group, leaseMs: sdkLeaseMs, signal }).run(async (message) => {
    const inputs = sdkInput(message);
    for (const value of inputs.values) recordDelivery(context, group, value);
    if (random.chance(rollbackPercent)) throw new Error('the handler fails on purpose');
    const result = await runTransaction(context, inputs, { group, intent: 'commit', random });
    if (result.kind !== 'done') throw new Error(result.reason);
  });
}

function intentOf(random: RunRandom): Intent {
  if (random.chance(abandonPercent)) return 'abandon';
  return random.chance(rollbackPercent) ? 'rollback' : 'commit';
}
