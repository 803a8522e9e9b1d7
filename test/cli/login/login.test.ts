import { randomUUID } from 'node:crypto';
import { statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { login } from '../../../src/cli/login/login.ts';
import { logout } from '../../../src/cli/login/logout.ts';
import { clusterAccess, clusterConnection, withAdmin } from '../../../src/cli/shared/cluster-client.ts';
import { writeContext } from '../../../src/cli/shared/contexts.ts';
import { LoginFile } from '../../../src/cli/shared/login/login-file.ts';
import type { ClusterOptions } from '../../../src/cli/shared/options.ts';
import { whoami } from '../../../src/client/admin/whoami.ts';
import { connect } from '../../../src/client/index.ts';
import { root, startBroker, type TestBroker } from '../../fronts/broker.ts';
import { testAuthority, writeIdentity } from '../../../chaos/host/certificates.ts';
import { audience, publicClient, TestProvider } from '../../support/provider.ts';
import { tempDir } from '../../support/temp-dir.ts';
import { flotilla } from '../flotilla.ts';

const limits = { timeoutMs: 60_000 };
const teardowns: (() => unknown)[] = [];
const authority = testAuthority();
let provider: TestProvider;
let broker: TestBroker;
let caFile: string;

test.before(async (t) => {
  t.timeout(120_000);
  const file = { teardown: (teardown: () => unknown) => void teardowns.push(teardown) };
  provider = await TestProvider.start(file);
  const files = writeIdentity(tempDir(file), 'server', authority.issue('server'), authority);
  ({ caFile } = files);
  broker = await startBroker(file, {
    hasUsers: true,
    sets: [
      provider.setting([{ claim: 'groups', value: 'mq-admins', user: 'operators' }], {
        clientId: 'dashboard',
        cliClientId: publicClient.id,
        audience: [audience, publicClient.id],
      }),
      `tls.certFile=${files.certFile}`,
      `tls.keyFile=${files.keyFile}`,
      `auth.certificates.caFile=${caFile}`,
      'auth.certificates.users=[{ claim: cn, value: robot, user: operators }]',
    ],
  });
  await broker.flotilla.admin.users.set(
    { name: 'operators', secretKey: randomUUID(), administrator: true },
    limits,
  );
});

test.after.always(async () => {
  for (const teardown of teardowns.reverse()) await teardown();
});

/** Saves a context in a new home directory, and returns the options that select it. */
function inContext(t: ExecutionContext): ClusterOptions {
  t.timeout(300_000);
  process.env['XDG_CONFIG_HOME'] = tempDir(t);
  writeContext('prod', { namesrv: [broker.clientAddress], ca: caFile });
  return { context: 'prod', timeout: limits.timeoutMs };
}

/** Runs `flotilla login` in this process, and approves the code that it prints. */
async function logIn(options: ClusterOptions, account: string): Promise<void> {
  const write = process.stderr.write.bind(process.stderr);
  const shown = new Promise<string>((resolve) => {
    process.stderr.write = (text) => {
      const code = /the code (\S+)\n/.exec(String(text))?.[1];
      if (code !== undefined) resolve(code);
      return true;
    };
  });
  try {
    await Promise.all([
      login({ ...options, output: 'name' }),
      shown.then((code) => provider.approveDevice(code, account)),
    ]);
  } finally {
    process.stderr.write = write;
  }
}

/** Stores the login with an expired token, which is also unusable in case a command sends it anyway. */
function expire(file: LoginFile, stored = file.read()): void {
  if (stored !== undefined) file.write({ ...stored, token: 'expired', obtainedAtMs: 1, expiresAtMs: 2 });
}

const alice = { method: 'token', subject: 'alice@example.com', user: 'operators', administrator: true };
const unauthorized = { code: 'UNAUTHORIZED' };

test.serial(
  'a login is stored for one cluster, refreshed once by concurrent commands, and revoked',
  async (t) => {
    const options = inContext(t);
    await logIn(options, 'alice');
    const file = new LoginFile(clusterAccess(options).target);
    t.is(statSync(file.path).mode & 0o777, 0o600);
    t.is(file.read()?.kind, 'access_token');

    expire(file);
    const [shown, client] = await Promise.all([
      withAdmin(options, whoami),
      connect(clusterConnection(options)),
    ]);
    t.teardown(() => client.close());
    for (const identity of [shown, await client.admin.whoami(limits)])
      t.like(identity, { ...alice, issuer: provider.url });
    t.is(provider.grants.filter((grant) => grant === 'refresh_token').length, 1);

    const namesrv = [broker.clientAddress];
    await t.throwsAsync(withAdmin({ namesrv, ca: caFile, timeout: options.timeout }, whoami), unauthorized);
    for (const other of [{ namesrv }, { namesrv: [...namesrv, ...namesrv], ca: caFile }]) {
      writeContext('prod', other);
      t.is(clusterConnection(options).credentials, undefined);
    }
    writeContext('prod', { namesrv, ca: caFile });

    const stored = file.read();
    await logout(options);
    t.false(file.exists);
    expire(file, stored);
    await t.throwsAsync(withAdmin(options, whoami), {
      ...unauthorized,
      message: /cannot refresh the login: .* invalid_grant/,
    });
  },
);

test.serial(
  'a login falls back to the ID token, and stores nothing if the cluster refuses that too',
  async (t) => {
    const options = inContext(t);
    const file = new LoginFile(clusterAccess(options).target);
    await t.throwsAsync(logIn(options, 'carol'), {
      message: /refuses it \(access token: no entry .* ID token: no entry/,
    });
    t.false(file.exists);

    provider.accessTokenFormat = 'opaque';
    t.teardown(() => void (provider.accessTokenFormat = 'jwt'));
    await logIn(options, 'alice');
    t.is(file.read()?.kind, 'id_token');
    expire(file);
    t.like(await withAdmin(options, whoami), alice);
  },
);

test.serial('a client certificate, a token file and a secret key each identify the caller', async (t) => {
  const options = inContext(t);
  const robot = authority.issue('robot');
  const { certFile, keyFile } = writeIdentity(tempDir(t), 'robot', robot, authority);
  const tokenFile = join(tempDir(t), 'token');
  writeFileSync(tokenFile, `${await provider.clientToken()}\n`);
  const env = {
    FLOTILLA_NAMESRV: broker.clientAddress,
    FLOTILLA_CA_FILE: caFile,
    FLOTILLA_TOKEN_FILE: tokenFile,
  };
  const { stdout } = await flotilla(
    ['whoami', '--cert', certFile, '--cert-key', keyFile, '--timeout', '60s'],
    env,
  );
  t.regex(
    stdout,
    /^method +certificate\nissuer +test authority\nsubject +robot\nuser +operators\nadministrator +true\nexpires +20\d\d-/,
  );
  await t.throwsAsync(withAdmin({ ...options, tokenFile }, whoami), {
    message: /^no entry of .* matches the token/,
  });
  t.deepEqual(await broker.flotilla.admin.whoami(limits), {
    method: 'secret',
    user: root.accessKey,
    administrator: true,
  });

  for (const transport of ['auto', 'grpc'] as const) {
    await using client = await connect({
      addresses: broker.clientAddress,
      tls: { ca: authority.cert, ...robot },
      transport,
      ...limits,
    });
    await client.admin.createTopic({ name: transport, queues: 1 }, limits);
    await client.send(transport, 'hello', limits);
    t.like(await client.consumer(transport, { group: transport })[Symbol.asyncIterator]().next(), {
      value: { value: Buffer.from('hello') },
    });
  }
});

test.serial("a client secret file with Google's whole JSON download is refused", async (t) => {
  const clientSecretFile = join(tempDir(t), 'client.json');
  writeFileSync(clientSecretFile, '{"installed":{"client_secret":"secret"}}');
  await t.throwsAsync(login({ ...inContext(t), clientSecretFile }), {
    code: 'USAGE',
    message: /only the client's secret/,
  });
});
