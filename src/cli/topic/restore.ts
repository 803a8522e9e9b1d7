import { randomUUID } from 'node:crypto';
import { setTimeout } from 'node:timers/promises';
import type { AdminClient } from '../../client/admin/admin-client.ts';
import { asFlotillaError, FlotillaError } from '../../errors/flotilla-error.ts';
import { isUnavailable } from '../../errors/retry-policy.ts';
import { deletionTimeIn } from '../../model/backup/topic-restore.ts';
import { isOrdered } from '../../model/topics.ts';
import { topicFrom } from '../../proto/admin-wire.ts';
import type { RestoreTopicRequest } from '../../proto/gen/flotilla/v1/RestoreTopicRequest.ts';
import type { RestoreTopicResponse__Output as Status } from '../../proto/gen/flotilla/v1/RestoreTopicResponse.ts';
import { withAdmin } from '../shared/cluster-client.ts';
import { formatOf, note, print, printObject, type OutputOptions } from '../shared/format.ts';
import type { ClusterOptions } from '../shared/options.ts';
import { LoggedProgress } from '../shared/progress.ts';
import { bytes, count, several } from '../shared/table.ts';
import { timeOf } from '../shared/time.ts';
import { restoreCommand } from './restore-command.ts';
import { settingChanges } from './run.ts';

const pollMs = 200;
const retryMs = 1000;
/** Once the cluster has responded, the command outlasts elections and restarts for this long. */
const outageMaxMs = 120_000;

interface RestoreOptions extends ClusterOptions, OutputOptions {
  readonly at?: string;
  readonly as?: string;
  readonly dryRun: boolean;
}

export async function restoreTopic(name: string, options: RestoreOptions): Promise<void> {
  const givenMs = timeOf('--at', options.at, Date.now())?.getTime();
  const atMs = Math.max(0, givenMs ?? (await withAdmin(options, (admin) => lastDeletionMs(admin, name))));
  const { as: target = name, dryRun } = options;
  const isTable = formatOf(options) === 'table';
  const request = { name, target, atMs, run: randomUUID() } satisfies RestoreTopicRequest;
  const at = new Date(atMs).toISOString();
  await withAdmin(options, async (admin) => {
    const plan = await poll(admin, { ...request, dryRun: true });
    const notRestored = [...plan.missing, ...plan.omitted, ...keptSettings(plan)];
    const subject = `topic "${name}" as of ${at}${target === name ? '' : ` into "${target}"`}`;
    if (plan.phase === 'done') note(`${subject} is already restored`);
    else notePlan(`${dryRun ? 'would restore' : 'restoring'} ${subject}`, plan, notRestored);
    const { copied, unreadable } =
      dryRun || plan.phase === 'done'
        ? plan
        : await copy(admin, request, plan, restoreCommand(name, atMs, options));
    const { messages, pending, retained, groups } = plan;
    const result = {
      name: target,
      source: name,
      at,
      dryRun,
      messages,
      pending,
      retained,
      groups,
      copied,
      unreadable,
      notRestored,
    };
    if (!isTable) printObject(options, result, target);
    else if (!dryRun) print(target);
    if (unreadable + plan.missing.length > 0) throw incomplete(unreadable);
  });
}

/** Returns the time that selects a topic's state just before its last deletion. */
async function lastDeletionMs(admin: AdminClient, name: string): Promise<number> {
  const { atMs } = await admin.call('TopicDeletionTime', { name });
  if (atMs > 0) return atMs;
  // A broker forgets the time when it restarts. The archive has it, and reports it when it refuses a later time.
  let reason = 'the topic exists';
  try {
    await poll(admin, { name, target: name, atMs: Date.now(), run: randomUUID(), dryRun: true });
  } catch (error) {
    const { code, message } = asFlotillaError(error);
    const deletedMs = deletionTimeIn(message);
    if (deletedMs !== undefined) return deletedMs;
    if (code !== 'CHANGE_REFUSED' && code !== 'INVALID_ARGUMENT') throw error;
    reason = message;
  }
  throw new FlotillaError('INVALID_ARGUMENT', `cannot find the last deletion of topic ${name}: ${reason}`, {
    next: 'pass the time to restore with --at; `flotilla audit --action topic.delete` lists the deletions',
  });
}

function incomplete(unreadable: number): FlotillaError {
  const messages = unreadable > 0 ? several(unreadable, 'message') : 'some messages';
  return new FlotillaError(
    'CHECK_FAILED',
    `${messages} cannot be restored, because the archive is incomplete or damaged`,
    {
      next: '`flotilla backup verify` lists the damage; after a repair, restore the topic again with --as',
    },
  );
}

function notePlan(heading: string, plan: Status, notRestored: readonly string[]): void {
  const { type, queues } = topicFrom(plan.archived);
  const contents = [type, several(queues, 'queue'), several(plan.messages, 'message')];
  if (plan.pending > 0) contents.push(several(plan.pending, 'delayed or uncommitted message'));
  if (plan.retained > 0) contents.push(several(plan.retained, 'retained message'));
  note(`${heading}: ${contents.join(', ')}`);
  if (plan.groups.length > 0)
    note(`with the progress of ${several(plan.groups.length, 'consumer group')}: ${plan.groups.join(', ')}`);
  if (plan.copied > 0) note(`an earlier run has already copied ${several(plan.copied, 'message')}`);
  if (plan.existing !== null)
    note(
      `the topic exists, so the restored messages follow its newer ones${isOrdered(type) ? ', even within a message group' : ''}`,
    );
  for (const text of notRestored) note(`not restored: ${text}`);
}

/** An existing topic keeps its settings, because a restored retention or limit could delete its messages. */
function keptSettings({ archived, existing }: Status): string[] {
  if (existing === null) return [];
  return settingChanges(topicFrom(archived), topicFrom(existing)).map(
    ({ setting, before, after }) =>
      `the setting "${setting}" was ${before} and is now ${after}; see \`flotilla topic update\``,
  );
}

async function copy(
  admin: AdminClient,
  request: RestoreTopicRequest,
  plan: Status,
  command: string,
): Promise<Status> {
  try {
    const status = await poll(admin, request, plan);
    note(`restored ${several(status.copied, 'message')}`);
    return status;
  } catch (error) {
    const { code, message } = asFlotillaError(error);
    throw new FlotillaError(code, message, {
      next: `fix the cause, and resume with \`${command}\``,
      cause: error,
    });
  }
}

function progressText({ phase, readBytes, copied, problem }: Status, total: number): string {
  const text =
    phase === 'reading'
      ? `searching the archive: ${bytes(readBytes)} read`
      : `copied ${count(copied)} of ${several(total, 'message')}`;
  return problem === '' ? text : `${text}; ${problem}`;
}

/** Repeats the request until a dry run has its plan or the restore is complete. */
async function poll(admin: AdminClient, request: RestoreTopicRequest, plan?: Status): Promise<Status> {
  using progress = new LoggedProgress();
  const total = plan === undefined ? 0 : plan.messages + plan.pending + plan.retained;
  let respondedMs = plan === undefined ? -Infinity : performance.now();
  for (;;) {
    try {
      const status: Status = await admin.call('RestoreTopic', request);
      if (status.phase === 'done' || status.phase === 'planned') return status;
      respondedMs = performance.now();
      progress.show(() => progressText(status, total));
      await setTimeout(pollMs);
    } catch (error) {
      const { code, message } = asFlotillaError(error);
      if (code === 'OVERLOADED') respondedMs = performance.now();
      // TOPIC_EXISTS means that a client has created the target just now, so the next poll adds the messages to it.
      const isTransient =
        isUnavailable(code) ||
        ['OUTCOME_UNKNOWN', 'OVERLOADED', 'CHANGE_PENDING', 'TOPIC_EXISTS'].includes(code);
      if (!isTransient || performance.now() - respondedMs > outageMaxMs) throw error;
      progress.show(() => `retrying: ${message}`);
      await setTimeout(retryMs);
    }
  }
}
