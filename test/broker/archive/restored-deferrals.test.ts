import test from 'ava';
import { replayTopic } from '../../../src/broker/archive/restore/replay.ts';
import { TopicCopier } from '../../../src/broker/archive/restore/topic-copier.ts';
import { assert } from '../../../src/errors/flotilla-error.ts';
import type { Outcome } from '../../../src/errors/outcome.ts';
import type { Delivery, Reply } from '../../../src/store/api.ts';
import type { Leader } from '../../../src/store/leader/leader.ts';
import { bodyOf, plain, receiveRequest } from '../../store/support.ts';
import { keysOf, Scenario, topic } from './scenario.ts';

const group = 'workers';

test('S170 a restored topic delivers exactly the messages that its consumer group had deferred', async (t) => {
  const scenario = await Scenario.start();
  await scenario.fill(200_000);
  const request = <T>(start: (leader: Leader, reply: Reply<T>) => void): Promise<Outcome<T>> => {
    const { leader } = scenario.restoreContext();
    return scenario.finish(new Promise<Outcome<T>>((reply) => start(leader, reply)));
  };
  /** Consumes until a receive has waited in vain for longer than a deferral takes. */
  const consume = async (name: string): Promise<string[]> => {
    const bodies: string[] = [];
    for (;;) {
      const outcome = await request<readonly Delivery[]>(({ receives }, reply) =>
        receives.receive(receiveRequest({ topic: name, group, pollMs: 5000 }), reply),
      );
      if (outcome.kind !== 'done' || outcome.value.length === 0) return bodies;
      bodies.push(...outcome.value.map(({ record }) => bodyOf(record)));
      const entries = outcome.value.map(({ handle }) => ({ handle, messageId: '' }));
      await request(({ acks }, reply) => acks.ack({ topic: name, group, entries }, reply));
    }
  };
  await scenario.evict();
  const [, key = ''] = keysOf(scenario.bucket, '/queues/');
  const object = scenario.bucket.read(key);
  scenario.spoil([key]);
  const intact = await consume(topic);
  await scenario.restart();
  scenario.spoil([key], object);
  await scenario.pass(3000);

  const context = scenario.restoreContext();
  const { archive, topics } = context.store.state;
  assert(archive.current !== undefined, 'a history has begun');
  const at = { topic, atMs: context.clock.wallMs() - 2000 };
  const source = await scenario.finish(
    replayTopic(context, { ...at, history: archive.current, lastIndex: Infinity, findsDeletion: false }),
  );
  assert(typeof source === 'object', 'the archive has the topic');
  t.is(source.topic.progress(group, 0)?.deferred?.ranges.length, 1);
  await request((leader, reply) => leader.topics.create({ ...plain, name: 'copy', queues: 1 }, reply));
  const target = topics.get('copy');
  assert(target !== undefined, 'the target exists');
  const plan = { ...at, owners: [], holdsSends: false, isRetainedOnly: false };
  await scenario.finish(
    new TopicCopier(context, target, { run: 'copy', target: 'copy', plan, sources: [] }).copy([source]),
  );

  const deferred = await consume(topic);
  t.is(intact.length + deferred.length, target.maxOffset(0));
  t.deepEqual(await consume('copy'), deferred);
});
