import { isSubscriptionGroup } from '../../model/generated-groups.ts';
import { destinationName } from '../../model/destination-names.ts';
import { queueGroup } from '../../model/jms.ts';
import { isSharedGroup } from '../../model/mqtt/shared-groups.ts';
import { countsAsLag, splitKey } from '../../model/resource-key.ts';
import { markup, type Markup } from './markup.ts';

/** The name by which an application knows a consumer group that the broker has generated. */
interface OwnName {
  readonly name: string;
  readonly kind: string;
}

/** Returns undefined if the consumer group is not the queue or a subscription of any of the topics. */
export function ownNameOf(group: string, topics: readonly string[]): OwnName | undefined {
  const name = splitKey(group).name.split('-').slice(1, -1).join('-');
  for (const topic of topics.filter((one) => countsAsLag(one, group))) {
    if (group === queueGroup(topic)) return { name: destinationName(topic), kind: 'JMS queue' };
    if (isSubscriptionGroup(topic, group))
      return { name, kind: `JMS subscription to ${destinationName(topic)}` };
    if (isSharedGroup(topic, group)) return { name, kind: 'MQTT shared subscription' };
  }
  return undefined;
}

export function groupPath(group: string): string {
  return `/groups/${encodeURIComponent(group)}`;
}

/** @param topics topics that the consumer group consumes, which identify a queue or subscription */
export function groupLink(group: string, topics: readonly string[] = []): Markup {
  const own = ownNameOf(group, topics);
  return own === undefined
    ? markup`<a href="${groupPath(group)}">${group}</a>`
    : markup`<a href="${groupPath(group)}" title="Consumer group ${group}">${own.name}</a> <small class="kind">${own.kind}</small>`;
}

/** Renders a client id on one line. The style sheet shortens a long id, so the tooltip repeats it. */
export function clientName(id: string): Markup {
  return markup`<span class="client" title="${id}">${id}</span>`;
}
