import { readHistory, writeHistory, type ArchivedHistory } from '../../model/backup/archive.ts';
import { dataFormats } from '../../model/data-formats.ts';
import {
  readRestorePlan,
  readRestoreProgress,
  writeRestorePlan,
  writeRestoreProgress,
  type ArchivedPart,
  type CopyRequest,
  type Inspection,
  type InspectionRequest,
  type RestoreSource,
  type RestoreTarget,
} from '../../model/backup/topic-restore.ts';
import type { TopicConfig } from '../../model/topics.ts';
import { readLastTopic, writeLastTopic } from '../../store/codecs/topics.ts';
import {
  flag,
  leaderGroup,
  listOf,
  nothing,
  optional,
  optionalTail,
  struct,
  text,
  texts,
  varint,
} from './codecs.ts';
import type { Codec, Operation, Placed } from './operation.ts';

/** This codec reads to the end of the buffer, so it must come last. */
const config: Codec<TopicConfig> = { write: writeLastTopic, read: readLastTopic };
const history: Codec<ArchivedHistory> = { write: writeHistory, read: readHistory };
const route = { to: 'broker group', brokerGroup: ({ brokerGroup }: Placed<object>) => brokerGroup } as const;

export const describeRestore: Operation<Placed<{ readonly target: string }>, RestoreTarget> = {
  name: 'describeRestore',
  code: 245,
  since: dataFormats.topicRestores,
  route,
  changes: false,
  request: struct({ brokerGroup: leaderGroup, target: text }),
  result: struct({
    hasArchive: flag,
    problem: text,
    deletedMs: varint,
    isUsed: flag,
    hasSessions: flag,
    isCopying: flag,
    progress: optional({ write: writeRestoreProgress, read: readRestoreProgress }),
    config: optional(config),
  }),
  run({ restores, topics }, { target }, reply) {
    topics.expectRestore(target);
    restores.describe(target, reply);
  },
};

export const inspectArchive: Operation<Placed<InspectionRequest>, Inspection> = {
  name: 'inspectArchive',
  code: 246,
  since: dataFormats.topicRestores,
  formatOf: ({ user }) => (user === undefined ? dataFormats.first : dataFormats.copyRights),
  route,
  changes: false,
  request: struct({
    brokerGroup: leaderGroup,
    run: text,
    topic: text,
    atMs: varint,
    source: text,
    findsDeletion: flag,
    user: optionalTail(text, undefined),
  }),
  result: struct({
    isComplete: flag,
    readBytes: varint,
    problem: text,
    archivedGroups: texts,
    part: optional(
      struct<ArchivedPart>({
        history,
        lastIndex: varint,
        deletedMs: varint,
        messages: varint,
        pending: varint,
        retained: varint,
        sessions: varint,
        hasSessions: flag,
        groups: texts,
        missing: texts,
        config,
      }),
    ),
  }),
  run: ({ restores }, request, reply) => reply(restores.service.inspect(request)),
};

export const copyFromArchive: Operation<Placed<CopyRequest>, null> = {
  name: 'copyFromArchive',
  code: 247,
  since: dataFormats.topicRestores,
  formatOf: ({ withheldGroups }) =>
    withheldGroups === undefined ? dataFormats.first : dataFormats.copyRights,
  route,
  changes: true,
  request: struct({
    brokerGroup: leaderGroup,
    run: text,
    target: text,
    plan: { write: writeRestorePlan, read: readRestorePlan },
    sources: listOf(struct<RestoreSource>({ history, lastIndex: varint })),
    withheldGroups: optionalTail(texts, undefined),
  }),
  result: nothing,
  run: ({ restores }, request, reply) => restores.service.copy(request, reply),
};
