import { setMaxListeners } from 'node:events';
import { getHeapStatistics } from 'node:v8';
import type { Subscribers, SubscribersOptions } from './contracts.ts';
import { TailFeed } from './feed.ts';
import { deliveryLimits } from './limits.ts';
import { RetainedReads } from './retained-reads.ts';
import { type DeliveryContext, SessionSubscriber } from './session-subscriber.ts';
import { type DeliveryStore, DeliverySource } from './source.ts';

/** Creates the part of a broker that delivers one topic's messages to MQTT clients. */
export function createSubscribers(store: DeliveryStore, options: SubscribersOptions): Subscribers {
  const closing = new AbortController();
  setMaxListeners(0, closing.signal);
  const source = new DeliverySource(store, options.onWarning);
  const context: DeliveryContext = {
    options,
    store,
    budget: { freeBytes: options.subscriptionBytes ?? getHeapStatistics().heap_size_limit / 4 },
    feed: new TailFeed(source, options.tailBytes ?? deliveryLimits.tailBytes, closing.signal),
    retained: new RetainedReads(source, closing.signal),
    attached: new Set(),
  };
  let previousEnd = 0;
  let lastMark = 0;
  return {
    attach(recipient, session) {
      const subscriber = new SessionSubscriber(context, recipient, session);
      context.attached.add(subscriber);
      return subscriber;
    },
    nextMark() {
      // The mark trails the feed by one call, so that a session with recent messages in flight can still follow it.
      const mark = previousEnd;
      previousEnd = Math.max(previousEnd, context.feed.end ?? 0);
      let hasFollowers = false;
      for (const subscriber of context.attached)
        if (subscriber.recipient.isPersistent && subscriber.prepareForMark(mark)) hasFollowers = true;
      if (!hasFollowers || mark === lastMark) return undefined;
      lastMark = mark;
      return mark;
    },
    close() {
      closing.abort();
    },
  };
}
