import { Option } from 'commander';
import type { CliCommand } from '../shared/command.ts';
import { wholeNumber, withCluster, withOutput } from '../shared/options.ts';
import { sliceCount, topicQueuesMax } from '../../model/placement.ts';
import { editableGroupSettings } from '../../model/groups.ts';
import { withSettings } from '../shared/settings.ts';

export function addGroupCommands(program: CliCommand): void {
  const group = program.command('group').description('manage the settings and progress of consumer groups');
  addReadCommands(group);
  addSettingsCommands(group);
  addOffsetCommands(group);
  addRetryCommand(group);
  addDeleteCommands(group);
}

function addReadCommands(group: CliCommand): void {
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
}

function addSettingsCommands(group: CliCommand): void {
  withSettings(withOutput(withCluster(group.command('set <name>'))), editableGroupSettings)
    .description(
      "change a consumer group's settings; classic consumers ignore those for retries and the start position; the group does not need to exist yet (modifies state)",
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
}

function addOffsetCommands(group: CliCommand): void {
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
}

function addRetryCommand(group: CliCommand): void {
  withOutput(withCluster(group.command('retry <name>')))
    .description(
      "make a consumer group's waiting retries due now, or dead-letter them; classic consumers are not affected (modifies state)",
    )
    .option('--topic <topic>', 'select only this topic (default: all topics of the group)')
    .option('--id <id>', 'select only the message with this id, even if its lease may have been extended')
    .option('--dead-letter', 'move the messages to the dead-letter topic instead of retrying them', false)
    .option(
      '--include-extended',
      'include the messages that RocketMQ gRPC clients have nacked or extended, although some may still be running',
      false,
    )
    .option('--yes', 'do not ask for confirmation of --dead-letter or --include-extended', false)
    .option('--dry-run', 'only count the messages', false)
    .examples(
      'flotilla group retry billing --dry-run',
      'flotilla group retry billing --topic orders',
      'flotilla group retry billing --dead-letter --yes',
    )
    .runs(async () => (await import('./retry.ts')).retryMessages);
}

function addDeleteCommands(group: CliCommand): void {
  withOutput(withCluster(group.command('remove-filters <name>')))
    .description(
      "remove a consumer group's expired filters, so that it skips their messages instead of dead-lettering them (modifies state)",
    )
    .requiredOption('--topic <topic>', 'topic whose expired filters to remove')
    .option('--filter <tags>', 'remove only this tag filter (default: all expired filters)')
    .option('--sql <condition>', 'remove only this SQL filter')
    .option('--yes', 'do not ask for confirmation', false)
    .option('--dry-run', 'only list the expired filters', false)
    .examples(
      'flotilla group remove-filters workers --topic jobs --dry-run',
      'flotilla group remove-filters workers --topic jobs --filter sms --yes',
    )
    .runs(async () => (await import('./remove-filters.ts')).removeFilters);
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
