import { done, mapDone, refused, type Outcome, type Refusal } from '../../../errors/outcome.ts';
import { writtenName } from '../../../gateway/api.ts';
import { selectorFilter } from '../../../model/filter/destination-filter.ts';
import { queueGroup } from '../../../model/jms.ts';
import { isOrdered, type TopicConfig } from '../../../model/topics.ts';
import { isTemporary } from '../address.ts';
import type { ConsumerListener, ConsumerOptions, NamedSubscription } from '../contracts.ts';
import type { ClientScope, OpenedConsumer } from '../scope.ts';
import { joinSubscription } from '../subscriptions.ts';
import type { Temporaries } from '../temporaries.ts';
import { BrowseCursor, TopicCursor } from './cursors.ts';
import { GroupConsumer } from './group-consumer.ts';
import { keepTopic, openConsumedTopic } from './keep-topic.ts';
import { LocalConsumer } from './local-consumer.ts';
import { LocalQueue } from './local-queue.ts';
import { Selection } from './selection.ts';

interface Request {
  readonly scope: ClientScope;
  readonly options: ConsumerOptions;
  readonly listener: ConsumerListener;
  readonly selection: Selection;
}
type Opened = Promise<Outcome<OpenedConsumer>>;

/** Validates and authorizes a consumer, and opens the kind of consumer that its destination needs. */
export async function openConsumer(
  scope: ClientScope,
  temporaries: Temporaries,
  options: ConsumerOptions,
  listener: ConsumerListener,
): Opened {
  const { destination, subscription } = options;
  const selector = options.selector?.trim() ?? '';
  const filter = unsupported(options) ?? scope.caller.checkFilter(selectorFilter(selector));
  if (filter.kind !== 'done') return filter;
  if (isTemporary(destination))
    return temporaries.openConsumer(
      options,
      new Selection(scope, options, scope.store.topic).compile(),
      listener,
    );
  const topic = await openConsumedTopic(scope, destination);
  if (topic.kind !== 'done') return topic;
  const request = { scope, options, listener, selection: new Selection(scope, options, topic.value.name) };
  if (destination.kind === 'queue') return openQueue(request, topic.value);
  const opened = await (subscription === undefined
    ? openSubscriber(request, topic.value.name)
    : openSubscription(request, topic.value.name, subscription));
  return mapDone(opened, ({ consumer, release }) => {
    const unregister = scope.subscribers.add(topic.value.name, scope);
    return {
      consumer,
      release: () => {
        unregister();
        return release?.() ?? Promise.resolve(done(null));
      },
    };
  });
}

function unsupported({ destination, subscription, noLocal = false }: ConsumerOptions): Refusal | undefined {
  if (subscription === undefined) return undefined;
  if (destination.kind === 'queue' || isTemporary(destination))
    return refused(
      'INVALID_ARGUMENT',
      'a durable or shared subscription needs a topic that is not temporary',
    );
  if (!subscription.isDurable && !subscription.isShared)
    return refused('INVALID_ARGUMENT', 'a named subscription must be durable or shared');
  return noLocal && subscription.isShared
    ? refused(
        'UNSUPPORTED',
        'shared subscriptions do not support noLocal; mark the messages with a property and use a selector',
      )
    : undefined;
}

async function openQueue(
  { scope, options, listener, selection }: Request,
  { name, type }: TopicConfig,
): Opened {
  const subscribed = scope.caller.subscribe(writtenName(name), writtenName(queueGroup(name)), '');
  if (subscribed.kind === 'refused') return subscribed;
  const subscription = subscribed.value;
  const refusal = subscription.authorize();
  if (refusal !== undefined) return refusal;
  if (options.isBrowser === true) {
    const queue = new LocalQueue(scope, new BrowseCursor(scope, subscription, selection));
    return done({
      consumer: new LocalConsumer(scope, queue, { ownsQueue: true, isBrowser: true }, listener),
    });
  }
  const isSelective = selection.selector !== '';
  if (isSelective && isOrdered(type))
    return refused(
      'UNSUPPORTED',
      `a queue consumer of the FIFO topic ${name} cannot have a selector; use a MIXED topic, which also supports JMSXGroupID`,
    );
  return mapDone(
    new GroupConsumer(scope, subscription, { selection, isSelective }, listener).start(),
    (consumer) => ({ consumer }),
  );
}

async function openSubscriber(request: Request, topic: string): Opened {
  const { scope, listener } = request;
  const source = {
    topic,
    accepts: request.selection.compile(),
    authorize: () => scope.caller.authorize('sub', 'topic', topic),
  };
  scope.tracked.consumes(topic, '');
  return mapDone(await new TopicCursor(scope, scope.reads, source).start(), (cursor) => ({
    ...(request.options.destination.autoDeleteMs !== undefined && { release: keepTopic(scope, topic) }),
    consumer: new LocalConsumer(
      scope,
      new LocalQueue(scope, cursor),
      { ownsQueue: true, isBrowser: false },
      listener,
    ),
  }));
}

async function openSubscription(
  { scope, options, listener, selection }: Request,
  topic: string,
  named: NamedSubscription,
): Opened {
  const joined = await joinSubscription(scope, named, {
    topic,
    selector: selection.selector,
    ...(options.noLocal === true && { noLocal: true }),
  });
  if (joined.kind !== 'done') return joined;
  const claim = joined.value;
  const group = claim.subscription?.group ?? '';
  const begun = await scope.retry((limits) => scope.caller.jms.beginGroup(topic, group, limits));
  const subscribed =
    begun.kind === 'done' ? scope.caller.subscribe(writtenName(topic), writtenName(group), '') : begun;
  const started =
    subscribed.kind === 'done'
      ? new GroupConsumer(scope, subscribed.value, { selection }, listener).start()
      : subscribed;
  if (started.kind !== 'done') await claim.release();
  return mapDone(started, (consumer) => ({ consumer, release: () => claim.release() }));
}
