import { Option } from 'commander';
import type { CliCommand } from '../shared/command.ts';
import { wholeNumber, withCluster, withOutput } from '../shared/options.ts';
import { period } from '../shared/period.ts';
import { sliceCount, topicQueuesMax } from '../../model/placement.ts';
import { groupLimits } from '../../model/groups.ts';

export function addGroupCommands(program: CliCommand): void {
  const group = program.command('group').description('manage the settings and progress of consumer groups');
  withOutput(withCluster(group.command('ls')))
    .description('list all consumer groups and their lag (read-only)')
    .addOption(
      new Option('--sort <column>', 'sort by name, or with the largest lag first')
        .choices(['name', 'lag', 'lag-time'])
        .default('name'),
    )
    .examples('flotilla group ls', 'flotilla group ls --sort lag-time', 'flotilla group ls -o json')
    .runs(async () => (await import('./run.ts')).listGroups);
  withOutput(withCluster(group.command('describe <name>')))
    .description('show settings, subscriptions, and the lag of each queue (read-only)')
    .examples('flotilla group describe billing', 'flotilla group describe billing --json')
    .runs(async () => (await import('./run.ts')).describeGroup);
  withOutput(withCluster(group.command('set <name>')))
    .description(
      "change a consumer group's settings; classic consumers ignore those for retries and the start position; the group does not need to exist yet (modifies state)",
    )
    .option(
      '--max-attempts <n>',
      'maximum number of delivery attempts before a message becomes a dead letter',
      wholeNumber(1, groupLimits.attempts),
    )
    .option(
      '--retry <policy>',
      'delays between attempts: a list such as 1s,5s,10s, or a backoff such as 5s..2h*2 (starts at 5s and doubles up to 2h)',
    )
    .addOption(
      new Option(
        '--consume-from <where>',
        'where the consumer group starts in a topic that it has not consumed before',
      ).choices(['earliest', 'latest']),
    )
    .option(
      '--dead-letter-retention <duration>',
      'how long to keep pending dead letters: a duration such as 90d, forever, or default (30d)',
      period('forever'),
    )
    .option(
      '--idle-expiry <duration>',
      "delete the group's offsets on a topic after this long without a consumer: a duration such as 7d, never, or default (the broker's setting)",
      period('never'),
    )
    .option('--defaults', 'reset all other settings to their defaults; a paused group stays paused', false)
    .examples(
      'flotilla group set billing --max-attempts 5 --retry 1s,10s,1m',
      'flotilla group set billing --dead-letter-retention 90d',
      'flotilla group set preview --idle-expiry 7d',
      'flotilla group set billing --defaults',
    )
    .runs(async () => (await import('./run.ts')).setGroup);
  withOutput(withCluster(group.command('pause <name>')))
    .description(
      "stop delivering messages to a consumer group's consumers, which stay connected (modifies state)",
    )
    .option('--create', 'create the consumer group if it does not exist', false)
    .examples('flotilla group pause billing', 'flotilla group pause audit --create')
    .runs(async () => (await import('./run.ts')).pauseGroup);
  withOutput(withCluster(group.command('resume <name>')))
    .description('resume delivering messages to a paused consumer group (modifies state)')
    .examples('flotilla group resume billing', 'flotilla group resume billing --json')
    .runs(async () => (await import('./run.ts')).resumeGroup);
  withOutput(withCluster(group.command('reset <name>')))
    .description(
      "reset a consumer group's offsets in a topic, even while its consumers are connected (modifies state)",
    )
    .requiredOption('--topic <topic>', 'topic whose offsets to reset')
    .requiredOption(
      '--to <where>',
      'earliest, latest, a timestamp (2026-01-31T08:00Z), a duration before now (1h), or an offset (requires --queue)',
    )
    .option(
      '--queue <id>',
      'reset only this queue (default: all queues)',
      wholeNumber(0, topicQueuesMax * sliceCount - 1),
    )
    .option('--create', 'create the consumer group if it does not exist', false)
    .option('--yes', 'do not ask for confirmation', false)
    .option('--dry-run', 'only show what would change', false)
    .examples(
      'flotilla group reset billing --topic orders --to 1h --dry-run',
      'flotilla group reset billing --topic orders --to earliest --yes',
      'flotilla group reset audit --topic orders --to latest --create --yes',
    )
    .runs(async () => (await import('./reset.ts')).resetGroup);
  withOutput(withCluster(group.command('purge <name>')))
    .description("skip a consumer group's backlog, even while its consumers are connected (modifies state)")
    .option('--topic <topic>', 'purge only this topic (default: all topics of the group)')
    .option('--yes', 'do not ask for confirmation', false)
    .option('--dry-run', 'only count the messages', false)
    .examples('flotilla group purge billing --dry-run', 'flotilla group purge billing --topic orders --yes')
    .runs(async () => (await import('./purge.ts')).purgeBacklog);
  withCluster(group.command('delete <name>'))
    .description(
      "delete a consumer group's settings and progress; its consumers must be stopped (modifies state)",
    )
    .option(
      '--topic <topic>',
      'delete only the progress on this topic; consumers of other topics may keep running',
    )
    .option('--yes', 'do not ask for confirmation', false)
    .option('--dry-run', 'only show what would be deleted', false)
    .examples(
      'flotilla group delete billing --dry-run',
      'flotilla group delete billing --yes',
      'flotilla group delete billing --topic orders',
    )
    .runs(async () => (await import('./run.ts')).deleteGroup);
  withCluster(group.command('prune <prefix>'))
    .description(
      'delete all consumer groups whose name starts with a prefix, except those with consumers (modifies state)',
    )
    .option('--yes', 'do not ask for confirmation', false)
    .option('--dry-run', 'only show what would be deleted', false)
    .examples('flotilla group prune test- --dry-run', 'flotilla group prune test- --yes')
    .runs(async () => (await import('./run.ts')).pruneGroups);
}
