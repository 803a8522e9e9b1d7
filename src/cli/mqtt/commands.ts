import { Option } from 'commander';
import { defaultMqttTopic, sessionStates } from '../../model/mqtt/inspection.ts';
import type { CliCommand } from '../shared/command.ts';
import { positiveNumber, wholeNumber, withCluster, withOutput } from '../shared/options.ts';

function onTopic(command: CliCommand): CliCommand {
  return withCluster(command).option('--topic <name>', "the brokers' mqtt.topic", defaultMqttTopic);
}

export function addMqttCommands(program: CliCommand): void {
  const session = program.command('session').description('manage MQTT sessions');
  withOutput(onTopic(session.command('ls [prefix]')))
    .description('list MQTT sessions, or those whose client id starts with a prefix (read-only)')
    .addOption(new Option('--state <state>', 'only sessions in this state').choices(sessionStates))
    .option('--limit <n>', 'maximum number of sessions', positiveNumber, 100)
    .examples('flotilla session ls', 'flotilla session ls sensor- --state disconnected')
    .runs(async () => (await import('./run.ts')).listSessions);
  withOutput(onTopic(session.command('describe <client-id>')))
    .description('show an MQTT session with its subscriptions and will (read-only)')
    .examples('flotilla session describe sensor-7', 'flotilla session describe sensor-7 -o json')
    .runs(async () => (await import('./run.ts')).describeSession);
  onTopic(session.command('delete <client-id>'))
    .description('delete an MQTT session, close its connection and publish its will (modifies state)')
    .option('--yes', 'do not ask for confirmation', false)
    .examples('flotilla session delete sensor-7', 'flotilla session delete sensor-7 --yes')
    .runs(async () => (await import('./run.ts')).deleteSession);
  onTopic(session.command('skip-missing'))
    .description('let MQTT sessions continue behind messages that the archive has lost (modifies state)')
    .requiredOption(
      '--below <offset>',
      'the offset that `flotilla cluster health` reports',
      wholeNumber(1, Number.MAX_SAFE_INTEGER),
    )
    .option('--yes', 'do not ask for confirmation', false)
    .examples(
      'flotilla session skip-missing --below 52000',
      'flotilla session skip-missing --below 52000 --yes',
    )
    .runs(async () => (await import('./run.ts')).skipMissing);
  onTopic(session.command('prune [prefix]'))
    .description(
      'delete all disconnected MQTT sessions, or those whose client id starts with a prefix (modifies state)',
    )
    .option(
      '--user <name>',
      'only the sessions of this user, including its devices and subjects, or of one USER/NAME',
    )
    .option('--yes', 'do not ask for confirmation', false)
    .option('--dry-run', 'only show what would be deleted', false)
    .examples(
      'flotilla session prune test- --user lab --dry-run',
      'flotilla session prune test- --user lab --yes',
    )
    .runs(async () => (await import('./run.ts')).pruneSessions);

  const retained = program.command('retained').description('manage retained MQTT messages');
  withOutput(onTopic(retained.command('ls [filter]')))
    .description('list retained messages, or those that match an MQTT topic filter (read-only)')
    .option('--limit <n>', 'maximum number of messages', positiveNumber, 100)
    .examples('flotilla retained ls', 'flotilla retained ls "site/+/status"')
    .runs(async () => (await import('./run.ts')).listRetained);
  onTopic(retained.command('delete <name>'))
    .description('delete the retained message of one MQTT topic name (modifies state)')
    .option('--yes', 'do not ask for confirmation', false)
    .examples('flotilla retained delete site/7/status', 'flotilla retained delete site/7/status --yes')
    .runs(async () => (await import('./run.ts')).deleteRetained);
  onTopic(retained.command('prune <filter>'))
    .description('delete all retained messages that match an MQTT topic filter (modifies state)')
    .option('--yes', 'do not ask for confirmation', false)
    .option('--dry-run', 'only show what would be deleted', false)
    .examples('flotilla retained prune "test/#" --dry-run', 'flotilla retained prune "test/#" --yes')
    .runs(async () => (await import('./run.ts')).pruneRetained);
}
