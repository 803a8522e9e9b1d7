import type { CliCommand } from '../shared/command.ts';
import { withCluster, withOutput } from '../shared/options.ts';

const identityFlags = ['--credentials', '--token-file', '--cert', '--cert-key'];

export function addLoginCommands(program: CliCommand): void {
  withOutput(withCluster(program.command('login'), identityFlags))
    .description(
      "log in through the cluster's identity provider, and store the token for later commands (modifies state)",
    )
    .option('--issuer <url>', "the provider; required only if the cluster's auth.oidc offers several")
    .option(
      '--issuer-ca <file>',
      "trust the CA certificates in this PEM file for the provider (default: the system's)",
    )
    .option(
      '--client-id <id>',
      "the provider's public client (default: cliClientId or clientId in auth.oidc)",
    )
    .option(
      '--client-secret-file <file>',
      "read the client's secret from this file, if the provider requires one, as Google does",
    )
    .option('--scope <scopes>', 'the scopes to request, separated by spaces (default: scope in auth.oidc)')
    .addHelpText(
      'after',
      '\nThe command prints a URL and a code, which you confirm in a browser on any machine.\nLater commands use and refresh the token if they select the same context or addresses, trust the same CA, and have no other credentials.\nTokens are stored in $XDG_CONFIG_HOME/flotilla/logins (default: ~/.config/flotilla/logins).',
    )
    .examples('flotilla login', 'flotilla login --context prod --issuer-ca login-ca.pem')
    .runs(async () => (await import('./login.ts')).login);
  withCluster(program.command('logout'), [...identityFlags, '--ca', '--timeout', '--allow-plaintext-tokens'])
    .description(
      'delete the tokens that `flotilla login` stored, and revoke the refresh token (modifies state)',
    )
    .examples('flotilla logout', 'flotilla logout --context prod')
    .runs(async () => (await import('./logout.ts')).logout);
  withOutput(withCluster(program.command('whoami')))
    .description('show how the cluster authenticates you, or why it refuses your credentials (read-only)')
    .examples('flotilla whoami', 'flotilla whoami --token-file /var/run/secrets/tokens/flotilla -o json')
    .runs(async () => (await import('./whoami.ts')).showIdentity);
}
