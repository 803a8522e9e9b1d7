import type { CliCommand } from '../shared/command.ts';
import { collect, withOutput } from '../shared/options.ts';

export function addContextCommands(program: CliCommand): void {
  const context = program
    .command('context')
    .description('manage contexts: saved addresses and credentials of clusters')
    .addHelpText(
      'after',
      '\nCommands look for addresses in this order: --namesrv or --context, FLOTILLA_NAMESRV, the current context.\nContexts are stored in $XDG_CONFIG_HOME/flotilla/contexts (default: ~/.config/flotilla/contexts).',
    );
  context
    .command('add <name>')
    .description('add or replace a context; it becomes the current context if there is none (modifies state)')
    .requiredOption('--namesrv <host:port>', 'NameServers or brokers, comma-separated or repeated', collect)
    .option('--credentials <file>', 'file containing ACCESS_KEY:SECRET_KEY')
    .option('--token-file <file>', 'file containing a token')
    .option('--cert <file>', 'use TLS and present the client certificate in this PEM file')
    .option('--cert-key <file>', 'PEM file containing the private key of --cert')
    .option('--ca <file>', 'use TLS and trust the CA certificates in this PEM file')
    .option('--allow-plaintext-tokens', 'send a token to other machines without TLS')
    .examples(
      'flotilla context add prod --namesrv 10.0.0.2:9876,10.0.0.3:9876 --credentials ~/prod.key',
      'flotilla context add test --namesrv test.example.com:9876 --ca ca.pem',
    )
    .runs(async () => (await import('./run.ts')).addContext);
  context
    .command('use <name>')
    .description('set the current context (modifies state)')
    .examples('flotilla context use prod', 'flotilla context use local')
    .runs(async () => (await import('./run.ts')).useContext);
  withOutput(context.command('ls'))
    .description('list the contexts; * marks the current context (read-only)')
    .examples('flotilla context ls', 'flotilla context ls -o json')
    .runs(async () => (await import('./run.ts')).listContexts);
  context
    .command('rm <name>')
    .description('remove a context and its stored login; the cluster is not affected (modifies state)')
    .examples('flotilla context rm test', 'flotilla context rm local')
    .runs(async () => (await import('./run.ts')).forgetContext);
}
