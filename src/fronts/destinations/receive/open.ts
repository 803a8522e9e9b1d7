import { done, mapDone, refused, type Outcome, type Refusal } from '../../../errors/outcome.ts';
import { writtenName } from '../../../gateway/api.ts';
import type { FilterExpression } from '../../../model/filter/message-filter.ts';
import { compileSelector } from '../../../model/filter/selector.ts';
import { queueGroup } from '../../../model/jms.ts';
import { isOrdered, type TopicConfig } from '../../../model/topics.ts';
import { isTemporary } from '../address.ts';
import type { ConsumerListener, ConsumerOptions, NamedSubscription } from '../contracts.ts';
import type { ClientScope, OpenedConsumer } from '../scope.ts';
import type { StoredMessage } from '../stored/decode.ts';
import { joinSubscription } from '../subscriptions.ts';
import { openTopic } from '../targets.ts';
import type { Temporaries } from '../temporaries.ts';
import { BrowseCursor, TopicCursor } from './cursors.ts';
import { GroupConsumer } from './group-consumer.ts';
import { LocalConsumer } from './local-consumer.ts';
import { LocalQueue } from './local-queue.ts';
import { allMessages } from './shared-reads.ts';

interface Request {
  readonly scope: ClientScope;
  readonly options: ConsumerOptions;
  readonly listener: ConsumerListener;
  /** '' selects all messages. */
  readonly selector: string;
  readonly filter: FilterExpression;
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
  const filter =
    unsupported(options) ??
    scope.caller.checkFilter(selector === '' ? allMessages : { kind: 'jms', expression: selector });
  if (filter.kind !== 'done') return filter;
  const request = { scope, options, listener, selector, filter: filter.value };
  if (isTemporary(destination)) return temporaries.openConsumer(options, localFilter(request), listener);
  const topic = await openTopic(scope, destination, 'sub');
  if (topic.kind !== 'done') return topic;
  if (destination.kind === 'queue') return openQueue(request, topic.value);
  return subscription === undefined
    ? openSubscriber(request, topic.value.name)
    : openSubscription(request, topic.value.name, subscription);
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
  return noLocal
    ? refused(
        'UNSUPPORTED',
        'durable and shared subscriptions do not support noLocal; mark the messages with a property and use a selector',
      )
    : undefined;
}

function localFilter({ scope, options, selector }: Request): (message: StoredMessage) => boolean {
  const matches = selector === '' ? undefined : compileSelector(selector);
  const omitted = options.noLocal === true ? scope.connectionId : undefined;
  return ({ sender, fields }) => sender !== omitted && matches?.(fields.properties) !== false;
}

async function openQueue(
  { scope, options, listener, selector, filter }: Request,
  { name, type }: TopicConfig,
): Opened {
  const subscribed = scope.caller.subscribe(writtenName(name), writtenName(queueGroup(name)), '');
  if (subscribed.kind === 'refused') return subscribed;
  const subscription = subscribed.value;
  const refusal = subscription.authorize();
  if (refusal !== undefined) return refusal;
  if (options.isBrowser === true) {
    const queue = new LocalQueue(scope, new BrowseCursor(scope, subscription, filter));
    return done({
      consumer: new LocalConsumer(scope, queue, { ownsQueue: true, isBrowser: true }, listener),
    });
  }
  const isSelective = selector !== '';
  if (isSelective && isOrdered(type))
    return refused(
      'UNSUPPORTED',
      `a queue consumer of the FIFO topic ${name} cannot have a selector; use a temporary queue for replies`,
    );
  return mapDone(
    new GroupConsumer(scope, subscription, { filter, isSelective }, listener).start(),
    (consumer) => ({ consumer }),
  );
}

async function openSubscriber(request: Request, topic: string): Opened {
  const { scope, listener } = request;
  const selection = {
    topic,
    accepts: localFilter(request),
    authorize: () => scope.caller.authorize('sub', 'topic', topic),
  };
  scope.tracked.consumes(topic, '');
  return mapDone(await new TopicCursor(scope, scope.reads, selection).start(), (cursor) => ({
    consumer: new LocalConsumer(
      scope,
      new LocalQueue(scope, cursor),
      { ownsQueue: true, isBrowser: false },
      listener,
    ),
  }));
}

async function openSubscription(
  { scope, listener, selector, filter }: Request,
  topic: string,
  named: NamedSubscription,
): Opened {
  const joined = await joinSubscription(scope, named, { topic, selector });
  if (joined.kind !== 'done') return joined;
  const claim = joined.value;
  const group = claim.subscription?.group ?? '';
  const begun = await scope.retry((limits) => scope.caller.jms.beginGroup(topic, group, limits));
  const subscribed =
    begun.kind === 'done' ? scope.caller.subscribe(writtenName(topic), writtenName(group), '') : begun;
  const started =
    subscribed.kind === 'done'
      ? new GroupConsumer(scope, subscribed.value, { filter }, listener).start()
      : subscribed;
  if (started.kind !== 'done') await claim.release();
  return mapDone(started, (consumer) => ({ consumer, release: () => claim.release() }));
}
