import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { flotilla, type Run } from '../cli/flotilla.ts';
import { within } from '../support/wait.ts';
import { startTlsCluster } from './tls-cluster.ts';

/** Repeats a command until its output matches. */
async function until(command: () => Promise<Run>, pattern: RegExp): Promise<Run> {
  let run: Run = { code: null, stdout: '', stderr: '' };
  const matches = async (): Promise<boolean> => {
    run = await command();
    return pattern.test(run.stdout + run.stderr);
  };
  await within(90_000, matches, `${pattern} does not appear`).catch((cause: unknown) => {
    throw new Error(`${pattern} does not match:\n${run.stdout}${run.stderr}`, { cause });
  });
  return run;
}

/** Logs in, and returns a function that fetches a page. */
async function dashboardOf(address: string, keyFile: string): Promise<(path: string) => Promise<string>> {
  const origin = `http://${address}`;
  const [accessKey = '', secretKey = ''] = readFileSync(keyFile, 'utf8').split(':');
  const body = new URLSearchParams({ accessKey, secretKey });
  const { headers } = await fetch(`${origin}/login`, {
    method: 'POST',
    body,
    headers: { origin },
    redirect: 'manual',
  });
  return async (path) =>
    (await fetch(origin + path, { headers: { cookie: headers.get('set-cookie') ?? '' } })).text();
}

test.serial(
  'an expiring peer certificate is reported, an expired one is explained, and renewing it ends the outage',
  async (t) => {
    t.timeout(400_000);
    const { cluster, run, renewPeers } = await startTlsCluster(t);
    const [first = t.fail(), ...others] = cluster.brokers;
    const health = (): Promise<Run> => run('cluster', 'health');
    t.like(await run('cluster', 'health', '--wait', '60s'), { code: 0 });

    renewPeers([-80, 10]);
    const warned = await until(health, /NameServer .*peer\.crt expires in 9 d/);
    t.is(warned.code, 4);
    await until(() => run('doctor'), /no +certificate +broker-0: .*peer\.crt expires in 9 d/);
    const metrics = await (await fetch(`http://${first.adminAddress}/metrics`)).text();
    const seconds = Number(
      /^flotilla_tls_certificate_expiry_seconds\{file=".*peer\.crt"\} (\d+)$/m.exec(metrics)?.[1],
    );
    t.is(Math.round(seconds / 86_400), 10);

    renewPeers([-90, -1]);
    await until(health, /"broker-0".* changed TLS files are not in use: .*peer\.crt expired on/);

    for (const { name } of others) {
      await cluster.kill(name);
      cluster.restart(name);
    }
    await until(health, /no leader; brokers that respond: broker-0, broker-1, broker-2/);
    await until(
      health,
      /cannot connect to broker "broker-1" at \S+ TLS handshake failed: the certificate has expired/,
    );
    await until(health, /"broker-0".* the peer port rejects connections from 127.0.0.1: .* has expired/);
    const lines = readFileSync(first.logFile, 'utf8').split('\n');
    const logged = lines.filter((line) => /"peer":"broker-1".*the certificate has expired/.test(line));
    t.true(logged.length >= 1 && logged.length <= 3, 'the cause is logged once a minute');

    await until(
      () => run('broker', 'recover', '--yes', '--ignore-open-ports'),
      /majority of the voters responds[^]*CHANGE_REFUSED/,
    );

    renewPeers();
    t.like(await run('cluster', 'health', '--wait', '60s'), { code: 0, stdout: '' });
  },
);

test.serial(
  'the tools name members that are down, missing rights, a missing CA and a wrong secrets key',
  async (t) => {
    t.timeout(400_000);
    const { cluster, run, dir, adminFile } = await startTlsCluster(t);
    t.like(await run('cluster', 'health', '--wait', '60s'), { code: 0 });
    const aliceFile = join(dir, 'alice.key');
    writeFileSync(aliceFile, (await run('user', 'set', 'alice')).stdout);
    const alice = (...args: string[]): Promise<Run> => run(...args, '--credentials', aliceFile);
    const permitted = await until(() => alice('cluster', 'health'), /not permitted/);
    t.is(permitted.code, 0);
    t.regex((await alice('doctor')).stdout, /^yes +network +broker-0 .* not permitted/m);

    const plaintext = [
      '--namesrv',
      cluster.namesrvAddresses.join(),
      '--credentials',
      adminFile,
      '--timeout',
      '2s',
    ];
    t.regex((await flotilla(['cluster', 'status', ...plaintext])).stderr, /requires TLS.*--ca/);

    await cluster.kill('broker-2');
    await until(() => alice('cluster', 'health'), /"broker-2" does not respond/);
    t.regex(
      (await alice('cluster', 'status')).stdout,
      /broker-0 .* not permitted[^]*broker-2 .* unreachable/,
    );
    await until(
      () => run('cluster', 'health'),
      /"broker-2" does not respond to the leader: connect ECONNREFUSED/,
    );

    await run('topic', 'create', 'orders');
    await run('produce', 'orders', 'hello');
    await run('acl', 'allow', 'alice', 'topic:orders', 'pub');
    const page = await dashboardOf(cluster.namesrvs[0]?.adminAddress ?? '', aliceFile);
    t.regex(await page('/cluster'), /needs attention[^]*not permitted[^]*id="broker-broker-2"/);
    await within(
      60_000,
      async () => /Oldest message[^]*not permitted/.test(await page('/topics/orders')),
      'the missing permission is named',
    );

    await cluster.kill('broker-1');
    await until(
      () => run('cluster', 'health'),
      /brokers that respond: broker-0; brokers that do not: broker-1, broker-2/,
    );
    t.regex((await run('cluster', 'status')).stdout, /broker-1 .* unreachable[^]*broker-2 .* unreachable/);

    const adminKey = readFileSync(adminFile);
    writeFileSync(join(dir, 'secrets.key'), randomBytes(32).toString('hex'));
    cluster.restart('broker-1');
    await until(
      () => run('cluster', 'health'),
      /"broker-1": auth\.secretsKeyFile cannot decrypt the secret keys of 1 /,
    );

    writeFileSync(adminFile, `root:${randomBytes(24).toString('hex')}`);
    cluster.restart('broker-2');
    await cluster.waitReady();
    writeFileSync(adminFile, adminKey);
    await until(() => run('cluster', 'health'), /"broker-2" replicates, but is not registered/);
    t.regex((await run('doctor')).stdout, /^no +network +broker-2 is not registered/m);
  },
);
