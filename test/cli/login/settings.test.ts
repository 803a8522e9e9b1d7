import { mkdirSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { ClusterAccess } from '../../../src/cli/shared/cluster-access.ts';
import { LoginFile } from '../../../src/cli/shared/login/login-file.ts';
import { securitySettings } from '../../../src/cli/shared/security-settings.ts';
import { tempDir } from '../../support/temp-dir.ts';

const tokenOf = (sub: string): string =>
  `e30.${Buffer.from(JSON.stringify({ sub })).toString('base64url')}.c2ln`;
const variables = (all: Readonly<Record<string, string>>) => (name: string) => all[name];

test('the first source that names an identity selects it', (t) => {
  const context = { credentials: 'context.key', ca: 'ca.pem' };
  const environment = variables({ FLOTILLA_TOKEN_FILE: 'token' });
  t.like(securitySettings({}, environment, context), {
    credentials: undefined,
    tokenFile: { path: 'token' },
    ca: { path: 'ca.pem' },
  });
  t.like(securitySettings({ cert: 'a', certKey: 'b' }, environment, context), {
    credentials: undefined,
    tokenFile: undefined,
  });
});

test('conflicting and incomplete settings are refused by name', (t) => {
  const refusals: readonly (readonly [Parameters<typeof securitySettings>, RegExp])[] = [
    [[{ credentials: 'a', tokenFile: 'b' }], /^--credentials and --token-file are both set/],
    [
      [{}, variables({ FLOTILLA_CREDENTIALS_FILE: 'a', FLOTILLA_TOKEN_FILE: 'b' })],
      /^FLOTILLA_CREDENTIALS_FILE and FLOTILLA_TOKEN_FILE/,
    ],
    [[{ cert: 'a' }, undefined, { cert: 'b', certKey: 'c' }], /^--cert and --cert-key must be set together/],
    [[{ tokenFile: tokenOf('a') }], /^--token-file is a token, but must be the path of a file$/],
    [[{}, variables({ FLOTILLA_ALLOW_PLAINTEXT_TOKENS: 'yes' })], /set it to true or false/],
  ];
  for (const [sources, message] of refusals)
    t.throws(() => securitySettings(...sources), { code: 'USAGE', message });
});

test('a token in quotes or with a prefix is refused without being shown', (t) => {
  const tokenFile = join(tempDir(t), 'token');
  const target = { addresses: ['127.0.0.1:1'], context: undefined };
  const token = tokenOf('service-account-billing');
  for (const text of [`Bearer ${token}`, `"${token}"`, JSON.stringify({ access_token: token })]) {
    t.throws(() => securitySettings({ tokenFile: text }), {
      message: '--token-file is a token, but must be the path of a file',
    });
    writeFileSync(tokenFile, text);
    t.throws(() => new ClusterAccess(target, securitySettings({ tokenFile })).dialer(), {
      message: /must contain one JSON Web Token and nothing else$/,
    });
  }
});

test('a token file is read again, and its token leaves the machine in plaintext only on request', async (t) => {
  const tokenFile = join(tempDir(t), 'token');
  writeFileSync(tokenFile, tokenOf('first'));
  // Neither a dialer nor the SDK's options connect.
  const target = { addresses: ['127.0.0.1:1', 'broker.invalid:1'], context: undefined };
  const guarded = new ClusterAccess(target, securitySettings({ tokenFile }));
  for (const use of [() => guarded.dialer(), () => guarded.connectOptions(), () => guarded.tokenChannel()])
    t.throws(use, { message: 'the token would be sent to broker.invalid:1 in plaintext' });

  const dialer = new ClusterAccess(
    target,
    securitySettings({ tokenFile, allowPlaintextTokens: true }),
  ).dialer();
  for (const text of [tokenOf('second'), '']) {
    writeFileSync(tokenFile, text);
    await dialer.refresh?.();
    t.deepEqual(dialer.metadata().get('authorization'), [`Bearer ${tokenOf('second')}`]);
  }
});

test('the lock of a login excludes other holders, unless a dead process has left it', async (t) => {
  process.env['XDG_CONFIG_HOME'] = tempDir(t);
  const file = new LoginFile({ addresses: [], context: 'prod' });
  mkdirSync(`${file.path}.lock`, { recursive: true });
  utimesSync(`${file.path}.lock`, 0, 0);
  const steps: string[] = [];
  const hold = (): Promise<void> =>
    file.locked(async () => {
      steps.push('lock');
      await new Promise((resolve) => {
        setTimeout(resolve, 100);
      });
      steps.push('unlock');
    });
  await Promise.all([hold(), hold()]);
  t.deepEqual(steps, ['lock', 'unlock', 'lock', 'unlock']);
});
