import { done, refused } from '../../errors/outcome.ts';
import {
  readGroupChange,
  readSettings,
  writeGroupChange,
  writeSettings,
  type GroupChange,
} from '../../store/settings/group-settings.ts';
import {
  listPage,
  asLogged,
  enumOf,
  flag,
  listOf,
  maybeNumber,
  optionalTail,
  queuePositions,
  struct,
  text,
  texts,
  u32,
  u64,
  varint,
  whole,
  withUser,
} from './codecs.ts';
import type { Operation } from './operation.ts';
import { exceedsParts, positionsOfPart } from '../../model/placement.ts';
import { dataFormats } from '../../model/data-formats.ts';
import {
  type GroupReset,
  type ResetQueue,
  type GroupSettings,
  type GroupStatus,
  type GroupPart,
  type GroupSummary,
  maximumLag,
  type QueueStall,
  type Subscription,
  type ReachedLimit,
  withArchiveWaits,
  withLimits,
  type ArchiveWait,
} from '../../model/groups.ts';
import {
  addCounts,
  noRetries,
  type ExtendedLease,
  type GroupRetry,
  type RetryRange,
  type RetryStep,
} from '../../model/retries.ts';
import type { ByUser } from '../../model/quotas.ts';
import type { ListPage } from '../../model/util/list-page.ts';

const settingsCodec = asLogged(writeSettings, readSettings);

/** Returns a consumer group's settings. Any broker group can respond, because each stores the settings of all consumer groups. */
export const groupSettings: Operation<string, GroupSettings> = {
  name: 'groupSettings',
  code: 21,
  route: { to: 'any' },
  changes: false,
  request: text,
  result: settingsCodec,
  run: ({ consumerGroups }, group, reply) => consumerGroups.settings(group, reply),
};

const groupChange = asLogged(writeGroupChange, readGroupChange);

export const changeGroup: Operation<ByUser<GroupChange>, GroupChange | null> = {
  name: 'changeGroup',
  code: 22,
  route: { to: 'every', forOthers: (change) => change },
  changes: true,
  request: withUser(groupChange, dataFormats.settingsOwners),
  result: optionalTail(groupChange, null),
  run: ({ consumerGroups }, change, reply) => consumerGroups.change(change, reply),
};

const groupQueues = listOf<Omit<GroupStatus['queues'][number], 'lag'>>(
  struct({ topic: text, queueId: u32, committedOffset: u64, maxOffset: u64, leased: u32 }),
);
const groupSubscriptions = listOf<Subscription>(struct({ topic: text, filter: text, clientId: text }));

const queueStall = struct<QueueStall>({
  topic: text,
  queueId: varint,
  retrying: varint,
  overdue: varint,
  blocked: varint,
  error: text,
  offset: varint,
  attempt: varint,
  clientId: text,
  ageMs: varint,
  retryInMs: maybeNumber,
});
const queueStalls = optionalTail(listOf(queueStall), null);
const reachedLimits = optionalTail(
  listOf(struct<ReachedLimit>({ topic: text, queueId: varint, key: text })),
  undefined,
);
const archiveWaitList = optionalTail(
  listOf(
    struct<ArchiveWait>({
      topic: text,
      queueId: varint,
      offset: varint,
      messages: varint,
      resetOffset: varint,
      state: text,
    }),
  ),
  undefined,
);

export const describeGroup: Operation<string, GroupStatus> = {
  name: 'describeGroup',
  code: 10,
  route: {
    to: 'all',
    join(parts, group) {
      const [first] = parts;
      if (first === undefined) return refused('GROUP_NOT_FOUND', `consumer group ${group} does not exist`);
      return done({
        group,
        settings: first.settings,
        queues: parts.flatMap(({ queues }) => queues),
        subscriptions: parts.flatMap(({ subscriptions }) => subscriptions),
        ...withArchiveWaits(parts.flatMap(({ archiveWaits = [] }) => archiveWaits)),
        ...withLimits(parts.flatMap(({ limits = [] }) => limits)),
        ...(parts.every(({ stalls }) => stalls !== undefined) && {
          stalls: parts.flatMap(({ stalls = [] }) => stalls),
        }),
      });
    },
  },
  changes: false,
  request: text,
  result: {
    write(writer, { group, queues, subscriptions, settings, stalls = null, limits, archiveWaits }) {
      groupQueues.write(writer.string(group), queues);
      groupSubscriptions.write(writer, subscriptions);
      settingsCodec.write(writer, settings);
      for (const { lag } of queues) writer.varint(lag);
      queueStalls.write(writer, stalls);
      reachedLimits.write(writer, limits ?? (archiveWaits && []));
      archiveWaitList.write(writer, archiveWaits);
    },
    read(reader, brokerGroup) {
      const group = reader.string();
      const decoded = groupQueues.read(reader, brokerGroup);
      const subscriptions = groupSubscriptions.read(reader, brokerGroup);
      const settings = settingsCodec.read(reader, brokerGroup);
      // Older brokers do not report each queue's lag, so estimate it from the offsets.
      const queues = decoded.map((queue) => ({
        ...queue,
        lag: reader.remaining === 0 ? maximumLag(queue) : reader.varint(),
      }));
      const stalls = queueStalls.read(reader, brokerGroup);
      const limits = withLimits(reachedLimits.read(reader, brokerGroup) ?? []);
      const waits = withArchiveWaits(archiveWaitList.read(reader, brokerGroup) ?? []);
      return { group, queues, subscriptions, settings, ...(stalls && { stalls }), ...limits, ...waits };
    },
  },
  run: ({ consumerGroups }, group, reply) => consumerGroups.describe(group, reply),
};

const settingsState = enumOf(['default', 'configured', 'paused']);
const groupCounts = struct<Pick<GroupPart, 'topics' | 'lag' | 'leased'>>({
  topics: varint,
  lag: varint,
  leased: varint,
});
const groupParts = listOf<Omit<GroupPart, 'shared' | 'lagMs'>>({
  write(writer, { group, configured, paused = false, ...counts }) {
    settingsState.write(writer.string(group), paused ? 'paused' : configured ? 'configured' : 'default');
    groupCounts.write(writer, counts);
  },
  read(reader, brokerGroup) {
    const group = reader.string();
    const state = settingsState.read(reader, brokerGroup);
    const counts = groupCounts.read(reader, brokerGroup);
    return { group, configured: state !== 'default', ...(state === 'paused' && { paused: true }), ...counts };
  },
});

export const listGroups: Operation<ListPage | null, readonly GroupPart[]> = {
  name: 'listGroups',
  code: 23,
  route: {
    to: 'all',
    join(lists) {
      const sums = new Map<string, GroupPart>();
      for (const part of lists.flat()) sums.set(part.group, added(sums.get(part.group), part));
      const summaries = [...sums.values()].map((sum): GroupSummary => {
        const { shared: _, ...summary } = sum;
        return summary;
      });
      return done(summaries.sort((a, b) => (a.group < b.group ? -1 : 1)));
    },
  },
  changes: false,
  request: listPage,
  /**
   * The result consists of three lists: the consumer groups, the lag of each in ms, and the multi-group topics of each. The
   * gateway needs the third list to count each multi-group topic only once when it merges results. Brokers that support only data
   * format 1 neither send nor expect the last two lists.
   */
  result: {
    write(writer, parts) {
      groupParts.write(writer, parts);
      for (const { lagMs } of parts) writer.varint(lagMs === undefined ? 0 : 1 + whole(lagMs));
      for (const [at, { shared = [] }] of parts.entries())
        if (shared.length > 0) texts.write(writer.varint(at), shared);
    },
    read(reader, brokerGroup) {
      const parts = groupParts.read(reader, brokerGroup).map((part): GroupPart => {
        const time = reader.remaining === 0 ? 0 : reader.varint();
        return time === 0 ? part : { lagMs: time - 1, ...part };
      });
      const shared = new Map<number, readonly string[]>();
      while (reader.remaining > 0) shared.set(reader.varint(), texts.read(reader, brokerGroup));
      return parts.map((part, at) => {
        const topics = shared.get(at);
        return topics === undefined ? part : { ...part, shared: topics };
      });
    },
  },
  run: ({ consumerGroups }, page, reply) => consumerGroups.list(reply, page),
};

export const resetGroup: Operation<GroupReset, readonly ResetQueue[]> = {
  name: 'resetGroup',
  code: 29,
  since: dataFormats.packs,
  route: {
    to: 'topic',
    topic: ({ topic }) => topic,
    multiGroup: {
      to: 'parts',
      part(reset, part, parts) {
        const positions = positionsOfPart(reset.positions, part, parts);
        return positions && { ...reset, positions };
      },
      mayExceed: exceedsParts,
      join: (results) => results.flat(),
    },
  },
  changes: true,
  request: struct({ group: text, topic: text, dryRun: flag, positions: queuePositions }),
  result: listOf(struct({ queueId: varint, before: varint, after: varint })),
  run: ({ resets }, request, reply) => resets.reset(request, reply),
};

const retryRanges = listOf(
  struct<RetryRange>({ queueId: varint, from: varint, to: varint, generation: varint }),
);

export const retryGroup: Operation<GroupRetry, RetryStep> = {
  name: 'retryGroup',
  code: 158,
  since: dataFormats.hastenedRetries,
  route: {
    to: 'topic',
    topic: ({ topic }) => topic,
    multiGroup: {
      to: 'parts',
      part(retry, part, parts) {
        const positions = positionsOfPart(retry.positions, part, parts);
        return positions && { ...retry, positions };
      },
      mayExceed: exceedsParts,
      join: (steps) => ({
        ...steps.reduce(addCounts, noRetries),
        remaining: steps.flatMap(({ remaining }) => remaining),
      }),
    },
  },
  changes: true,
  request: struct({
    group: text,
    topic: text,
    positions: retryRanges,
    deadLetter: flag,
    includeExtended: flag,
    dryRun: flag,
  }),
  result: struct({
    messages: varint,
    extended: varint,
    extendedLeases: listOf(
      struct<ExtendedLease>({ queueId: varint, offset: varint, attempt: varint, remainingMs: varint }),
    ),
    unreadable: varint,
    remaining: retryRanges,
  }),
  run: ({ retries }, request, reply) => retries.retry(request, reply),
};

/** Adds one broker group's figures for a consumer group to the running total. */
function added(sum: GroupPart | undefined, part: GroupPart): GroupPart {
  if (sum === undefined) return part;
  const [known, more] = [sum.shared ?? [], part.shared ?? []];
  return {
    ...sum,
    topics: sum.topics + part.topics - more.filter((topic) => known.includes(topic)).length,
    lag: sum.lag + part.lag,
    leased: sum.leased + part.leased,
    lagMs: sum.lagMs === undefined || part.lagMs === undefined ? undefined : Math.max(sum.lagMs, part.lagMs),
    shared: [...new Set([...known, ...more])],
  };
}
