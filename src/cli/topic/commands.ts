import { Option } from 'commander';
import type { CliCommand } from '../shared/command.ts';
import { withCluster, withOutput } from '../shared/options.ts';
import { topicSettingsInHelpOrder, withTopicDefaults, type TopicValues } from '../../model/topics.ts';
import type { Setting } from '../../model/setting-table.ts';
import { withSettings } from '../shared/settings.ts';

function groupNames(text: string): readonly string[] {
  return text.split(',').map((name) => name.trim());
}

/** The help lists `--type` last, and describes it differently for an existing topic. */
const createSettings = topicSettingsInHelpOrder.toSorted(
  (a, b) => Number(a.field === 'type') - Number(b.field === 'type'),
);
const updateSettings = createSettings.map((setting): Setting<TopicValues> =>
  setting.field === 'type'
    ? {
        ...setting,
        help: 'MIXED converts a NORMAL, DELAY or TRANSACTION topic permanently; no other change is allowed',
      }
    : setting,
);

export function addTopicCommands(program: CliCommand): void {
  const topic = program.command('topic').description('manage topics');
  withSettings(withCluster(topic.command('create <name>')), createSettings, withTopicDefaults({ name: '' }))
    .description('create a topic; succeeds if it exists with the given settings (modifies state)')
    .option(
      '--groups <groups>',
      'broker groups to spread the topic across: all, a number, or names such as g0,g1 (default: one group)',
      groupNames,
    )
    .examples(
      'flotilla topic create orders',
      'flotilla topic create jobs --type PRIORITY --queues 3',
      'flotilla topic create payments --type FIFO --queues 16',
      'flotilla topic create clicks --groups all',
      "flotilla topic create 'tenant%orders'",
    )
    .runs(async () => (await import('./run.ts')).createTopic);
  withSettings(withOutput(withCluster(topic.command('update <name>'))), updateSettings)
    .description("change a topic's settings (modifies state)")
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
    .option(
      '--at <time>',
      'time to restore, such as 2026-01-31T08:00Z, or a duration before now such as 10m (default: just before the last deletion)',
    )
    .option('--as <name>', 'restore under another name')
    .option('--dry-run', 'only show what would be restored', false)
    .examples(
      'flotilla topic restore orders',
      'flotilla topic restore orders --at 10m --dry-run',
      'flotilla topic restore orders --at 2026-01-31T08:00Z',
      'flotilla topic restore orders --at 1d --as orders-yesterday',
    )
    .runs(async () => (await import('./restore.ts')).restoreTopic);
}
