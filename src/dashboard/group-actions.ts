import { discardDeadLetters, pendingQueues, purgeGroup, type CountedQueue } from '../client/admin/purge.ts';
import { retryGroup } from '../client/admin/retry-group.ts';
import type { RetryGroup } from '../client/admin/types/consumer-groups.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import { parsePosition } from '../model/dead-letters.ts';
import { deadLettersPath } from './pages/dead-letters-page.ts';
import {
  deleteGroupPage,
  discardPage,
  pausePage,
  purgePage,
  retryPage,
} from './pages/group-confirmations.ts';
import type { Page } from './pages/layout.ts';
import { groupPath } from './pages/names.ts';
import { textOf, type Visit } from './visit.ts';

/** A change to a consumer group that the visitor must confirm. The cluster authorizes and audits it. */
interface GroupAction {
  preview(visit: Visit, group: string): Promise<Page>;
  /** Returns the path to redirect to. */
  apply(visit: Visit, group: string, form: URLSearchParams): Promise<string>;
}

const limits = { timeoutMs: 10_000 };

const deletion: GroupAction = {
  preview: async ({ link }, group) => deleteGroupPage(await link.cluster.describeGroup(group)),
  async apply({ link }, group, form) {
    requireName(group, form);
    await link.admin.deleteGroup(group, limits);
    return '/groups';
  },
};

const purge: GroupAction = {
  async preview({ link, query }, group) {
    const request = { group, topic: textOf(query, 'topic') || undefined, dryRun: true };
    return purgePage(request, await purgeGroup(link.cluster, request));
  },
  async apply({ link, query }, group, form) {
    requireName(group, form);
    await link.admin.purgeGroup({ group, topic: textOf(query, 'topic') || undefined }, limits);
    return groupPath(group);
  },
};

const retry: GroupAction = {
  async preview({ link, query }, group) {
    const request = retryOf(group, query);
    return retryPage(request, await retryGroup(link.cluster, { ...request, dryRun: true }));
  },
  async apply({ link, query }, group, form) {
    const request = { ...retryOf(group, query), includeExtended: form.has('includeExtended') };
    if (request.deadLetter === true) requireName(group, form);
    const rows = await retryGroup(link.cluster.within(limits), request);
    if (rows.some(({ unreadable }) => unreadable > 0))
      throw new FlotillaError(
        'OUTCOME_UNKNOWN',
        "some messages could not be read for dead-lettering; check the cluster's health, and try again",
      );
    return groupPath(group);
  },
};

function retryOf(group: string, query: URLSearchParams): RetryGroup {
  const [topic, id] = ['topic', 'id'].map((key) => textOf(query, key) || undefined);
  return { group, topic, id, deadLetter: query.get('deadLetter') === 'true' };
}

const discard: GroupAction = {
  preview: async ({ link }, group) => discardPage(group, await pendingQueues(link.cluster, group)),
  async apply({ link }, group, form) {
    requireName(group, form);
    const preview = textOf(form, 'queues').split(' ').map(countedQueue);
    await discardDeadLetters(link.cluster.within(limits), group, preview);
    return deadLettersPath(group);
  },
};

function setPaused(paused: boolean): GroupAction {
  return {
    preview: async ({ link }, group) => pausePage(await link.cluster.describeGroup(group), paused),
    async apply({ link }, group) {
      // The update alone would recreate a consumer group that was deleted after the preview.
      await link.admin.group(group, limits);
      await link.admin.updateGroup({ group, paused }, limits);
      return groupPath(group);
    },
  };
}

/** The actions under `/groups/NAME`, keyed by the last segment of the URL path. */
export const groupActions: ReadonlyMap<string, GroupAction> = new Map(
  Object.entries({
    delete: deletion,
    purge,
    retry,
    discard,
    pause: setPaused(true),
    resume: setPaused(false),
  }),
);

function requireName(group: string, form: URLSearchParams): void {
  if (textOf(form, 'name') !== group)
    throw new FlotillaError(
      'INVALID_ARGUMENT',
      `nothing was changed; to confirm, type the name of the consumer group: ${group}`,
    );
}

/** Parses `END_POSITION=COUNT`, which `discardPage` writes for each queue. */
function countedQueue(text: string): CountedQueue {
  const [, position = '', left] = /^(.+)=(\d+)$/.exec(text) ?? [];
  const end = parsePosition(position);
  if (end === undefined)
    throw new FlotillaError('INVALID_ARGUMENT', 'the form names no dead letters; open the preview again');
  return { brokerGroup: end.brokerGroup, queueId: end.queueId, end: end.offset, left: Number(left) };
}
