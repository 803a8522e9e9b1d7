import type { Sabotage } from '../../config/types.ts';
import { subscriptionPages } from '../../model/mqtt/subscriptions.ts';
import type { FrontContext } from './connection/context.ts';
import type { Subscribers } from './delivery/contracts.ts';

/** Injects the test bug `release-early`: QoS 2 deliveries proceed at once, and only the next mark or close stores their progress. */
export function withSabotage(context: FrontContext, sabotage: readonly Sabotage[] = []): FrontContext {
  if (!sabotage.includes('release-early')) return context;
  return { ...context, createSubscribers: () => releaseEarly(context.createSubscribers()) };
}

function releaseEarly(subscribers: Subscribers): Subscribers {
  return {
    ...subscribers,
    attach(recipient, session) {
      const save = recipient.save.bind(recipient);
      recipient.save = (progress, then) => {
        const hasSubscriptions = subscriptionPages(progress.fields ?? []).some((page) => page !== undefined);
        if (then === undefined || hasSubscriptions) save(progress, then);
        else queueMicrotask(() => then(true));
      };
      return subscribers.attach(recipient, session);
    },
  };
}
