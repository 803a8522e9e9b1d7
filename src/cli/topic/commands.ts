import { InvalidArgumentError, Option } from 'commander';
import { parseBytes } from '../../config/units.ts';
import type { CliCommand } from '../shared/command.ts';
import { wholeNumber, withCluster, withOutput } from '../shared/options.ts';
import { period } from '../shared/period.ts';
import { backlogPolicies, topicIndexes, topicTypes, type TopicConfig } from '../../model/topics.ts';

const permissions = ['READ_WRITE', 'READ', 'WRITE', 'NONE'];

export function byteQuota(text: string): number {
  const bytes = /^\d+$/.test(text) ? Number(text) : parseBytes(text);
  if (bytes !== undefined && Number.isSafeInteger(bytes)) return bytes;
  throw new InvalidArgumentError('expected a size such as 500KiB, 16MiB or 10GB, or 0 for no limit');
}

/** Creates an option whose choices are upper case, but may be typed in any case. */
function upperCaseOption(flags: string, description: string, choices: readonly string[]): Option {
  return new Option(flags, description).choices(choices).argParser((text) => {
    const choice = text.toUpperCase();
    if (choices.includes(choice)) return choice;
    throw new InvalidArgumentError(`Allowed choices are ${choices.join(', ')}.`);
  });
}

function groupNames(text: string): readonly string[] {
  return text.split(',').map((name) => name.trim());
}

/**
 * Adds the options for the topic settings that can be changed after creation. If an option has no value in `defaults`, omitting
 * the option leaves the setting unchanged.
 */
function withSettings(command: CliCommand, defaults: Partial<TopicConfig>): CliCommand {
  const quota = wholeNumber(0, Number.MAX_SAFE_INTEGER);
  return command
    .option(
      '--queues <n>',
      'number of queues, 1 to 1024; can be increased but not decreased',
      wholeNumber(1, 1024),
      defaults.queues,
    )
    .addOption(
      upperCaseOption(
        '--permission <permission>',
        'whether clients may read from and write to the topic',
        permissions,
      ).default(defaults.permission),
    )
    .addOption(
      new Option(
        '--unconsumed <what>',
        'whether retention keeps or drops messages that a consumer group has not consumed',
      )
        .choices(['keep', 'drop'])
        .default(defaults.unconsumed),
    )
    .option(
      '--retention <duration>',
      "how long to keep messages, even consumed ones: a duration such as 1h or 400d, forever, or default (the broker's retention)",
      period('forever'),
    )
    .option(
      '--max-backlog <bytes>',
      'limit on the size of the backlog in each broker group, for example 10GiB; 0 means no limit',
      byteQuota,
    )
    .option(
      '--max-backlog-messages <messages>',
      'limit on the number of messages in the backlog in each broker group; 0 means no limit',
      quota,
    )
    .addOption(
      new Option(
        '--backlog-policy <policy>',
        'whether a topic at its backlog limit refuses sends (the default) or drops its oldest messages',
      ).choices(backlogPolicies),
    )
    .option(
      '--max-send-rate <messages>',
      'send quota in messages per second; 0 means no limit',
      quota,
      defaults.maxSendRate,
    )
    .option(
      '--max-send-bytes <bytes>',
      'send quota in bytes per second, for example 500KiB or 16MiB; 0 means no limit',
      byteQuota,
      defaults.maxSendBytes,
    )
    .addOption(
      new Option(
        '--index <switch>',
        'index messages by id and key, so that `flotilla message` finds them quickly; `levels` also indexes MQTT topic levels, and can be chosen only for a new topic',
      )
        .choices(topicIndexes)
        .default(defaults.index),
    );
}

export const topicDefaults = {
  queues: 8,
  permission: 'READ_WRITE',
  unconsumed: 'keep',
  maxSendRate: 0,
  maxSendBytes: 0,
  index: 'on',
} as const;

export function addTopicCommands(program: CliCommand): void {
  const topic = program.command('topic').description('manage topics');
  withSettings(withCluster(topic.command('create <name>')), topicDefaults)
    .description('create a topic; succeeds if an identical one exists (modifies state)')
    .addOption(
      upperCaseOption(
        '--type <type>',
        'message type; MIXED accepts normal, delayed and transactional messages, and MIXED_FIFO also FIFO messages',
        topicTypes,
      ).default('NORMAL'),
    )
    .option(
      '--groups <groups>',
      'broker groups to spread the topic across: all, a number, or names such as g0,g1 (default: one group)',
      groupNames,
    )
    .examples(
      'flotilla topic create orders',
      'flotilla topic create events --type MIXED',
      'flotilla topic create payments --type FIFO --queues 16',
      'flotilla topic create clicks --groups all',
      "flotilla topic create 'tenant%orders'",
    )
    .runs(async () => (await import('./run.ts')).createTopic);
  withSettings(withOutput(withCluster(topic.command('update <name>'))), {})
    .description("change a topic's settings (modifies state)")
    .addOption(
      upperCaseOption(
        '--type <type>',
        'MIXED converts a NORMAL, DELAY or TRANSACTION topic permanently; no other change is allowed',
        topicTypes,
      ),
    )
    .addOption(
      new Option(
        '--spread [groups]',
        'broker groups to spread new messages across: all, a number, or names such as g0,g1',
      )
        .preset('all')
        .argParser(groupNames),
    )
    .option('--force', 'with --spread: spread the topic even if transactions have used it', false)
    .option('--yes', 'do not ask for confirmation if the change may delete stored messages', false)
    .option('--dry-run', 'only show what would change', false)
    .examples(
      'flotilla topic update clicks --spread all',
      'flotilla topic update orders --type MIXED',
      'flotilla topic update orders --retention 400d',
      'flotilla topic update clicks --max-backlog 10GiB --backlog-policy drop-oldest',
      'flotilla topic update payments --queues 32 --dry-run',
      'flotilla topic update orders --max-send-rate 5000 --max-send-bytes 16MiB',
    )
    .runs(async () => (await import('./run.ts')).updateTopic);
  withOutput(withCluster(topic.command('ls')))
    .description('list all topics (read-only)')
    .examples('flotilla topic ls', 'flotilla topic ls -o name')
    .runs(async () => (await import('./run.ts')).listTopics);
  withOutput(withCluster(topic.command('describe <name>')))
    .description('show settings, and the offsets of each queue (read-only)')
    .examples('flotilla topic describe orders', 'flotilla topic describe orders -o json')
    .runs(async () => (await import('./run.ts')).describeTopic);
  withOutput(withCluster(topic.command('sizes [name]')))
    .description('show the number and total size of stored messages, largest topic first (read-only)')
    .examples('flotilla topic sizes', 'flotilla topic sizes orders --json')
    .runs(async () => (await import('./sizes.ts')).topicSizes);
  withCluster(topic.command('delete <name>'))
    .description('delete a topic and all its messages (modifies state)')
    .option('--yes', 'do not ask for confirmation', false)
    .option('--dry-run', 'only show what would be deleted', false)
    .examples('flotilla topic delete orders --dry-run', 'flotilla topic delete orders --yes')
    .runs(async () => (await import('./run.ts')).deleteTopic);
  withOutput(withCluster(topic.command('restore <name>')))
    .description("restore a topic and its consumers' progress from the archive (modifies state)")
    .requiredOption(
      '--at <time>',
      'time to restore, such as 2026-01-31T08:00Z, or a duration before now such as 10m',
    )
    .option('--as <name>', 'restore under another name')
    .option('--dry-run', 'only show what would be restored', false)
    .examples(
      'flotilla topic restore orders --at 10m --dry-run',
      'flotilla topic restore orders --at 2026-01-31T08:00Z',
      'flotilla topic restore orders --at 1d --as orders-yesterday',
    )
    .runs(async () => (await import('./restore.ts')).restoreTopic);
}
