import { command, inlineCommand } from '../../errors/command.ts';
import type { AdminClient } from '../../client/admin/admin-client.ts';
import { lagCauses, stallsUnknown } from '../../client/admin/lag-causes.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { withAdmin } from '../shared/cluster-client.ts';
import { confirm } from '../shared/confirm.ts';
import type { ClusterOptions } from '../shared/options.ts';
import { formatOf, note, print, printList, printObject, type OutputOptions } from '../shared/format.ts';
import { MissingGroups } from '../shared/missing.ts';
import { count, several, span } from '../shared/table.ts';
import {
  classicNotice,
  groupSettings,
  listedSubscriptionsMax,
  editableGroupSettings,
  type GroupSettings,
  type GroupSummary,
  type Subscription,
  withArchiveWaits,
  withLimits,
} from '../../model/groups.ts';
import { retriesImmediately } from '../../model/jms.ts';
import { countsAsLag } from '../../model/resource-key.ts';
import { formatRetryPolicy } from '../../model/retry-policy.ts';
import { valuesOf, formatValue, currentValue } from '../../model/setting-table.ts';
import { settingsIn, valuesByKey } from '../shared/settings.ts';
import { noteLiteralStar, prune, type PruneOptions } from '../shared/prune.ts';
import { lagTimeOf, measureRates, printRates, type RatesByTopic } from './pace.ts';

interface SetGroupOptions extends ClusterOptions, OutputOptions {
  /** Resets all omitted settings to their defaults. */
  readonly defaults: boolean;
}

/**
 * Maps each `--sort` value to a function that returns a consumer group's sort key. The largest key comes first, and consumer
 * groups with equal keys stay in name order.
 */
const groupOrders = {
  name: () => 0,
  lag: ({ lag }: GroupSummary) => lag,
  'lag-time': ({ lagMs = -1 }: GroupSummary) => lagMs,
} as const;

export async function listGroups(
  options: ClusterOptions & OutputOptions & { readonly sort: keyof typeof groupOrders },
): Promise<void> {
  const missing = new MissingGroups();
  const groups = await withAdmin(options, (admin) => admin.listGroups(missing.note));
  const behind = groupOrders[options.sort];
  printList(options, {
    rows: groups.toSorted((a, b) => behind(b) - behind(a)).map((group) => ({ ...group, ...missing.shown })),
    columns: [
      { header: 'group', cell: ({ group }) => group },
      { header: 'topics', cell: ({ topics }) => missing.atLeast(String(topics)), align: 'right' },
      { header: 'lag', cell: ({ lag }) => missing.atLeast(count(lag)), align: 'right' },
      {
        header: 'lag time',
        cell: ({ lagMs }) => (lagMs === undefined ? 'unknown' : missing.atLeast(span(lagMs))),
        align: 'right',
      },
      {
        header: 'in flight',
        csvHeader: 'in hand',
        cell: ({ leased }) => missing.atLeast(count(leased)),
        align: 'right',
      },
      {
        header: 'settings',
        cell: ({ configured, paused = false }) => (paused ? 'paused' : configured ? 'own' : 'default'),
      },
    ],
    name: ({ group }) => group,
  });
  missing.throwIfAny();
}

function shown(settings: GroupSettings): Readonly<Record<string, unknown>> {
  return valuesByKey(
    groupSettings.filter(({ field }) => settings[field] !== undefined),
    settings,
  );
}

function printDeliverySettings(
  { maxAttempts, retry, consumeFrom }: GroupSettings,
  isImmediate: boolean,
): void {
  const delays = `after ${formatRetryPolicy(retry)}`;
  const retries = isImmediate ? `immediately at first, then ${delays}` : delays;
  print(
    `max attempts ${maxAttempts}, starts at the ${consumeFrom} message of a new topic, retries ${retries}`,
  );
  if (isImmediate) print('consumerGroups.immediateRedeliveries sets the number of immediate retries');
}

function printOptionalSettings(group: string, settings: GroupSettings): void {
  if (settings.paused === true) print(`paused; to resume: ${command`flotilla group resume ${group}`}`);
  for (const setting of editableGroupSettings) {
    const value = settings[setting.field];
    if (setting.isRequired !== true && value !== undefined)
      print(`${setting.label.toLowerCase()} ${String(formatValue(setting, value))}`);
  }
}

/** Counts a consumer group's pending dead letters. Returns undefined if the count is unavailable or would be incomplete. */
async function countDeadLetters(admin: AdminClient, group: string): Promise<number | undefined> {
  const missing = new MissingGroups();
  const queues = await admin.listDeadLetters(missing.note).catch(() => undefined);
  if (missing.names.length > 0) return undefined;
  return queues?.filter((queue) => queue.group === group).reduce((sum, { left }) => sum + left, 0);
}

function printDeadLetters(pending: number | undefined): void {
  if (pending !== 0) print(`dead letters ${pending === undefined ? 'unknown' : count(pending)}`);
}

function noteCauses(status: Parameters<typeof lagCauses>[0], rates: RatesByTopic): void {
  for (const { what, next, stall } of lagCauses(status, (topic) => rates.get(topic))) {
    const error =
      stall === undefined || stall.error === '' ? '' : ` Latest error: ${JSON.stringify(stall.error)}.`;
    note(`${what}${error} Next: ${next}.`);
  }
}

function printLagTime(lag: number, lagMs: number | undefined, missing: MissingGroups): void {
  if (lag > 0) print(`lag time ${lagMs === undefined ? 'unknown' : missing.atLeast(span(lagMs))}`);
}

export async function describeGroup(group: string, options: ClusterOptions & OutputOptions): Promise<void> {
  const missing = new MissingGroups();
  const format = formatOf(options);
  const [described, deadLetters, lagMs, rates] = await withAdmin(options, (admin) => {
    const status = admin.describeGroup(group, missing.note);
    // Scripts poll the other formats, so only the table waits for the rates.
    const isMeasured = (): boolean => format === 'table' && missing.names.length === 0;
    return Promise.all([
      status,
      countDeadLetters(admin, group),
      lagTimeOf(admin, group),
      status.then((first): Promise<RatesByTopic> | RatesByTopic =>
        isMeasured() ? measureRates(admin, first) : new Map(),
      ),
    ]);
  });
  const { settings, subscriptions, queues, stalls, limits = [] } = described;
  const consumed = queues.filter(({ topic }) => countsAsLag(topic, group));
  const lag = consumed.reduce((sum, queue) => sum + queue.lag, 0);
  const leased = consumed.reduce((sum, queue) => sum + queue.leased, 0);
  if (format !== 'table' && format !== 'csv') {
    const status = {
      group,
      settings: shown(settings),
      lag,
      lagMs,
      leased,
      queues,
      subscriptions,
      stalls: stalls ?? null,
      ...withLimits(limits),
      ...withArchiveWaits(described.archiveWaits ?? []),
      deadLetters,
    };
    printObject(options, { ...status, ...missing.shown }, group);
    return missing.throwIfAny();
  }
  if (format === 'table') {
    const [left, inHand] = [lag, leased].map((sum) => missing.atLeast(count(sum)));
    print(`${group}  lag ${left}, received but not acknowledged ${inHand}`);
    printLagTime(lag, lagMs, missing);
    printRates(rates);
    printDeadLetters(deadLetters);
    printDeliverySettings(settings, retriesImmediately(group, settings.retry, queues));
    printOptionalSettings(group, settings);
    printSubscriptions(group, subscriptions);
    if (stalls === undefined && lag > 0) note(stallsUnknown);
    noteCauses({ ...described, stalls: stalls ?? [] }, rates);
  }
  printList(options, {
    // Scripts read the number of pending dead letters from the dead-letter topic's row, so only the table omits it.
    rows: format === 'table' ? consumed : queues,
    columns: [
      { header: 'topic', cell: ({ topic }) => topic },
      { header: 'queue', cell: ({ queueId }) => String(queueId), align: 'right' },
      { header: 'committed', cell: ({ committedOffset }) => String(committedOffset), align: 'right' },
      { header: 'next offset', cell: ({ maxOffset }) => String(maxOffset), align: 'right' },
      { header: 'lag', cell: (queue) => String(queue.lag), align: 'right' },
      { header: 'in flight', csvHeader: 'in hand', cell: (queue) => String(queue.leased), align: 'right' },
    ],
    name: ({ topic, queueId }) => `${topic}/${queueId}`,
  });
  return missing.throwIfAny();
}

/** The result only adds a note, so a failed lookup must not prevent the update. */
async function isUnknown(admin: AdminClient, group: string): Promise<boolean> {
  try {
    await admin.describeGroup(group, () => undefined);
    return false;
  } catch (error) {
    return FlotillaError.is(error, 'GROUP_NOT_FOUND');
  }
}

/** Updates a consumer group and prints all of its settings. */
export async function setGroup(group: string, options: SetGroupOptions): Promise<void> {
  const { defaults } = options;
  const change = settingsIn(editableGroupSettings, options);
  if (Object.keys(change).length === 0 && !defaults) {
    const flags = editableGroupSettings.map(({ flag }) => `--${flag}`);
    throw new FlotillaError('USAGE', `specify at least one of ${flags.join(', ')} or --defaults`);
  }
  const complete = valuesOf(editableGroupSettings, (setting) => currentValue(setting, change));
  const settings = await withAdmin(options, async (admin) => {
    const isNew = await isUnknown(admin, group);
    const updated = await admin.updateGroup(group, defaults ? complete : change);
    if (isNew) note(`created consumer group "${group}", which did not exist`);
    return updated;
  });
  printObject(options, { group, ...shown(settings) }, group);
}

export async function pauseGroup(
  group: string,
  options: ClusterOptions & OutputOptions & { create: boolean },
): Promise<void> {
  await withAdmin(options, async (admin) => {
    // After a typo, the operator would otherwise believe that the intended consumer group is paused.
    if (!options.create && (await isUnknown(admin, group)))
      throw new FlotillaError(
        'GROUP_NOT_FOUND',
        `consumer group ${group} does not exist; check the name, or add --create to pause it before its first consumer starts`,
      );
    await admin.updateGroup(group, { paused: true });
  });
  note('consumers may still process the messages that they have already received');
  printObject(options, { group, paused: true }, group);
}

export async function resumeGroup(group: string, options: ClusterOptions & OutputOptions): Promise<void> {
  await withAdmin(options, async (admin) => {
    const { settings } = await admin.describeGroup(group, () => undefined);
    if (settings.paused === true) await admin.updateGroup(group, { paused: false });
    else note(`consumer group "${group}" is not paused`);
  });
  printObject(options, { group, paused: false }, group);
}

export async function deleteGroup(
  group: string,
  options: ClusterOptions & { topic?: string; yes: boolean; dryRun: boolean },
): Promise<void> {
  const { topic: only } = options;
  const missing = new MissingGroups();
  const status = await withAdmin(options, (admin) => admin.describeGroup(group, missing.note));
  const queues = status.queues.filter(({ topic }) => only === undefined || topic === only);
  if (only !== undefined && queues.length === 0) {
    missing.throwIfAny();
    throw new FlotillaError('GROUP_NOT_FOUND', `consumer group ${group} has no progress on topic ${only}`, {
      next: `check the topic; ${inlineCommand`flotilla group describe ${group}`} lists the group's topics`,
    });
  }
  const topics = missing.atLeast(several(new Set(queues.map(({ topic }) => topic)).size, 'topic'));
  const extent =
    only === undefined
      ? `the settings of consumer group "${group}" and its progress on ${topics}`
      : `the progress of consumer group "${group}" on topic "${only}"`;
  note(`${options.dryRun ? 'would delete' : 'deleting'} ${extent}`);
  const lag = queues.reduce((sum, queue) => sum + (countsAsLag(queue.topic, group) ? queue.lag : 0), 0);
  if (lag > 0) note(`this discards a backlog of ${missing.atLeast(several(lag, 'message'))}`);
  if (options.dryRun) return;
  await confirm(options, only === undefined ? 'delete the consumer group' : 'delete the progress', group);
  await withAdmin(options, (admin) => admin.deleteGroup(group, only));
  print(group);
}

export async function pruneGroups(prefix: string, options: ClusterOptions & PruneOptions): Promise<void> {
  if (prefix === '')
    throw new FlotillaError('USAGE', 'an empty prefix would select every consumer group; pass a longer one');
  noteLiteralStar(prefix);
  await withAdmin(options, async (admin) => {
    const groups = (await admin.listGroups()).filter(({ group }) => group.startsWith(prefix));
    const lag = groups.reduce((sum, group) => sum + group.lag, 0);
    if (lag > 0) note(`these consumer groups have a backlog of ${several(lag, 'message')}`);
    await prune(
      'consumer group',
      groups.map(({ group }) => group),
      options,
      {
        remove: (group) => admin.deleteGroup(group),
        isInUse: async (group) => (await admin.describeGroup(group)).subscriptions.length > 0,
      },
    );
  });
}

function printSubscriptions(group: string, subscriptions: readonly Subscription[]): void {
  const notice = classicNotice(subscriptions);
  if (notice !== undefined) print(notice);
  const lines = subscriptions.map(
    ({ topic, filter, clientId }) => `client ${clientId} subscribes to ${topic}, filter ${filter}`,
  );
  // Each broker group of a multi-group topic reports the same clients.
  for (const line of new Set(lines.toSorted())) print(line);
  if (subscriptions.length >= listedSubscriptionsMax)
    note(
      `more clients may be connected; list them with ${inlineCommand`flotilla cluster clients --consumer-group ${group}`}`,
    );
}
