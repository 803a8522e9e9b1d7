import type { CliCommand } from '../shared/command.ts';
import { collect, durationOption, withCluster, withOutput } from '../shared/options.ts';

function withSource(command: CliCommand): CliCommand {
  return withOutput(withCluster(command))
    .requiredOption(
      '--from <host:port>',
      'NameServers of the RocketMQ cluster, comma-separated or repeated',
      collect,
    )
    .option(
      '--from-cluster <name>',
      'RocketMQ clusters to migrate, comma-separated or repeated; required only if the NameServers serve several',
      collect,
    )
    .option(
      '--from-credentials <file>',
      'file containing ACCESS_KEY:SECRET_KEY of a RocketMQ administrator (default: no authentication)',
    )
    .option(
      '--from-ca <file>',
      'use TLS with RocketMQ and trust the CA certificates in this PEM file (default: plaintext)',
    )
    .option(
      '--topic <name>',
      'topics to migrate, comma-separated or repeated (default: all application topics)',
      collect,
    )
    .option(
      '--ignore-group <name>',
      'consumer groups whose offsets, retries and connections are ignored, comma-separated or repeated',
      collect,
    );
}

function withLayout(command: CliCommand): CliCommand {
  return command
    .option(
      '--all',
      "start at the oldest stored message instead of the slowest consumer group's offset",
      false,
    )
    .option(
      '--ordered <topic>',
      'other topics that must accept FIFO messages, besides those that are detected, comma-separated or repeated',
      collect,
    )
    .option(
      '--groups <names>',
      "broker groups for new topics, such as g0,g1 (default: the groups named like RocketMQ's brokers, otherwise one group)",
      collect,
    );
}

function withPlaceholders(command: CliCommand): CliCommand {
  return command.option(
    '--placeholders',
    'store a marked placeholder for each message that cannot be copied, instead of stopping',
    false,
  );
}

export function addMigrateCommands(program: CliCommand): void {
  const migrate = program
    .command('migrate')
    .description('move topics, backlog and offsets from a running RocketMQ cluster');
  withLayout(withSource(migrate.command('plan')))
    .description('show what a migration would move, and what prevents it (read-only)')
    .examples(
      'flotilla migrate plan --from rocketmq:9876',
      'flotilla migrate plan --from rocketmq:9876 --topic orders --json',
    )
    .runs(async () => (await import('./plan.ts')).plan);
  withPlaceholders(withLayout(withSource(migrate.command('copy'))))
    .description(
      'create the topics, closed to clients, and copy messages until stopped; run again to resume (modifies state)',
    )
    .option('--once', 'stop when the copy has caught up', false)
    .examples(
      'flotilla migrate copy --from rocketmq:9876',
      'flotilla migrate copy --from rocketmq:9876 --topic orders --all --once',
    )
    .runs(async () => (await import('./copy.ts')).copy);
  withPlaceholders(withSource(migrate.command('switch')))
    .description(
      "make RocketMQ's topics read-only, move the offsets, and open the topics here (modifies both clusters)",
    )
    .addOption(
      durationOption(
        '--wait <duration>',
        "maximum time to wait for RocketMQ's consumers to disconnect",
        '10m',
      ),
    )
    .addOption(
      durationOption(
        '--settle <duration>',
        "time for RocketMQ's producers to refresh their routes and stop sending",
        '35s',
      ),
    )
    .option('--undo', "make RocketMQ's topics writable again after an unfinished switch", false)
    .option('--yes', 'do not ask for confirmation', false)
    .examples(
      'flotilla migrate switch --from rocketmq:9876',
      'flotilla migrate switch --from rocketmq:9876 --undo',
    )
    .runs(async () => (await import('./switch.ts')).switchTopics);
  withPlaceholders(withSource(migrate.command('follow')))
    .description(
      'forward the delayed messages, retries and commits that reach RocketMQ after the switch (modifies both clusters)',
    )
    .addOption(
      durationOption(
        '--for <duration>',
        'maximum time to run; fails if messages are still pending then (default: until stopped)',
      ),
    )
    .option(
      '--until-empty',
      'stop when RocketMQ holds no delayed messages, retries or open transactions',
      false,
    )
    .examples(
      'flotilla migrate follow --from rocketmq:9876 --until-empty',
      'flotilla migrate follow --from rocketmq:9876 --topic orders',
    )
    .runs(async () => (await import('./follow.ts')).follow);
  withSource(migrate.command('verify'))
    .description('compare every message and offset, and report whether RocketMQ can be shut down (read-only)')
    .option('--placeholders', 'accept a placeholder for each message that cannot be copied', false)
    .option('--ignore-expired', "accept that Flotilla's retention has deleted migrated messages", false)
    .option(
      '--ignore-producer <group>',
      'producer groups that may stay connected to RocketMQ, comma-separated or repeated',
      collect,
    )
    .examples(
      'flotilla migrate verify --from rocketmq:9876',
      'flotilla migrate verify --from rocketmq:9876 --from-cluster DefaultCluster --json',
    )
    .runs(async () => (await import('./verify.ts')).verify);
}
