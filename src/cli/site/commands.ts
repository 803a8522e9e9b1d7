import type { CliCommand } from '../shared/command.ts';
import { durationOption, timerOption, withCluster, withOutput } from '../shared/options.ts';

const statusColumns = `
A site is active if it has voters. The lag of a site is that of its most up-to-date broker that responds,
which is what a failover to that site would lose. Exit code 4 means that a broker group has no leader.`;

function withGroups(command: CliCommand): CliCommand {
  return withOutput(withCluster(command)).option('--group <name>', 'only this broker group (default: all)');
}

function withChange(command: CliCommand, wait: string): CliCommand {
  return withGroups(command)
    .option('--dry-run', 'only show what would be done', false)
    .option('--yes', 'do not ask for confirmation', false)
    .addOption(durationOption('--wait <duration>', 'maximum time to wait for each broker to catch up', wait));
}

export function addSiteCommands(program: CliCommand): void {
  const site = program.command('site').description('inspect the standby site, and move the cluster to it');
  withGroups(site.command('status'))
    .description("show each site's role and lag in every broker group (read-only)")
    .addHelpText('after', statusColumns)
    .examples('flotilla site status', 'flotilla site status --json')
    .runs(async () => (await import('./status.ts')).siteStatus);
  withChange(site.command('switch <site>'), '10m')
    .description('move the voters to another site without losing data; run again to resume (modifies state)')
    .addOption(
      timerOption(
        '--route-wait <duration>',
        'how long the old site keeps serving clients that have old routes',
        '35s',
      ),
    )
    .option('--force', 'proceed even if the site has fewer brokers than the group has voters', false)
    .addHelpText('after', '\nBoth sites must be running. The old voters keep their data and become standbys.')
    .examples('flotilla site switch dr --dry-run', 'flotilla site switch dr --yes')
    .runs(async () => (await import('./switch.ts')).switchSite);
  withChange(site.command('failover <site>'), '1m')
    .description('continue on the standbys after the active site is lost; cannot be undone (modifies state)')
    .option(
      '--ignore-open-ports',
      'proceed even if a proxy or another program accepts connections at the addresses of the lost brokers',
      false,
    )
    .option(
      '--force',
      'proceed even if an unreachable leader is still running, or the group was restored without this site',
      false,
    )
    .addHelpText(
      'after',
      '\nStop the old site first. Writes that had not reached the standbys are lost; `flotilla broker rejoin` can save their messages.\nIf the command is interrupted, run it again.',
    )
    .examples('flotilla site failover dr --dry-run', 'flotilla site failover dr --namesrv 10.1.0.9:9876')
    .runs(async () => (await import('./failover.ts')).failOver);
}
