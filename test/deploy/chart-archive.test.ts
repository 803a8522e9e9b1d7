import { spawnSync } from 'node:child_process';
import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { buildProgram } from '../../src/cli/program.ts';
import { tempDir } from '../support/temp-dir.ts';
import { hasHelm, renderText, root } from './helm.ts';
import { brokerConfig, helmTest, podOf, refuses, render } from './objects.ts';

const url = 's3://acme/prod';
const archive = {
  url,
  endpoint: 'https://s3.example.com',
  region: 'eu-1',
  pathStyle: false,
  secretName: 's3-key',
  caSecretName: 's3-ca',
};
const access = {
  endpoint: archive.endpoint,
  region: 'eu-1',
  pathStyle: false,
  credentialsFile: '/etc/flotilla-archive-key/s3.key',
  caFile: '/etc/flotilla-archive-ca/ca.crt',
};
const restoring = (restore: object, more: object = { archive }): object => ({
  broker: { join: true },
  restore: { enabled: true, ...restore },
  ...more,
});

helmTest('the archive values reach the brokers, and no other pod receives its Secrets', (t) => {
  const egress = [{ to: [{ ipBlock: { cidr: '192.0.2.0/24' } }], ports: [{ port: 443 }] }];
  const objects = render({
    archive: { ...archive, interval: '5s', egress },
    brokerGroups: { g1: { config: { archive: { restoreWindow: '1d' } } } },
    backup: { enabled: true, claimName: 'backup' },
  });
  const expected = {
    url,
    access,
    intervalMs: 5000,
    restoreWindowMs: 7 * 86_400_000,
    maxLocalBytes: Number.MAX_SAFE_INTEGER,
  };
  t.deepEqual(brokerConfig(t, objects).archive, expected);
  t.deepEqual(brokerConfig(t, objects, 'flotilla-g1').archive, { ...expected, restoreWindowMs: 86_400_000 });
  const pod = JSON.stringify(podOf(objects, 'StatefulSet/flotilla-g0'));
  t.regex(
    pod,
    /"archive-key","mountPath":"\/etc\/flotilla-archive-key".*"secretName":"s3-key".*?"path":"s3.key"/,
  );
  t.regex(
    pod,
    /"archive-ca","mountPath":"\/etc\/flotilla-archive-ca".*"secretName":"s3-ca".*?"path":"ca.crt"/,
  );
  t.deepEqual(
    [...objects].filter(([, object]) => JSON.stringify(object).includes('s3-key')).map(([name]) => name),
    ['StatefulSet/flotilla-g0', 'StatefulSet/flotilla-g1'],
  );
  const release = { matchLabels: { 'app.kubernetes.io/instance': 'flotilla' } };
  t.like(objects.get('NetworkPolicy/flotilla-archive')?.['spec'], {
    podSelector: { ...release, matchExpressions: [{ values: ['broker', 'restore'] }] },
    egress: [{ ports: [{ port: 53 }] }, { to: [{ podSelector: release }] }, ...egress],
  });
});

helmTest('a restore Job passes the time and the archive settings as options that the CLI has', (t) => {
  const at = '2027-03-01T09:14:00Z';
  const objects = render(restoring({ sourceCluster: 'prod', at, histories: { g0: 'ab12' }, takeOver: true }));
  const { containers, volumes } = podOf(objects, 'Job/flotilla-g0-restore').spec;
  const [{ args }] = containers;
  t.deepEqual(args.slice(0, 4), ['backup', 'restore', url, '/var/lib/flotilla']);
  const backup = buildProgram().commands.find((command) => command.name() === 'backup');
  const restore = backup?.commands.find((command) => command.name() === 'restore');
  t.deepEqual(restore?.parseOptions(args.slice(4)), { operands: [], unknown: [] });
  t.like(restore?.opts(), {
    cluster: 'flotilla',
    name: 'flotilla-g0-0',
    group: 'g0',
    sourceCluster: 'prod',
    history: 'ab12',
    takeOver: true,
    yes: true,
    endpoint: access.endpoint,
    region: access.region,
    archiveCredentials: access.credentialsFile,
    archiveCa: access.caFile,
  });
  t.true(args.includes(`--at=${at}`) && args.includes('--path-style=false'));
  t.deepEqual(
    volumes.map(({ name }) => name),
    ['archive-ca', 'archive-key', 'data'],
  );
});

helmTest('a drill cannot write to a shared volume, and uploads nothing', (t) => {
  const objects = render(
    restoring({ sourceCluster: 'prod' }, { archive: { claimName: 'nfs', readOnly: true } }),
  );
  t.is(brokerConfig(t, objects).archive?.url, undefined);
  for (const name of ['Job/flotilla-g0-restore', 'StatefulSet/flotilla-g0']) {
    const pod = JSON.stringify(podOf(objects, name));
    t.regex(pod, /"mountPath":"\/var\/lib\/flotilla-archive","readOnly":true.*"claimName":"nfs"/);
    t.notRegex(pod, /--take-over|--yes/);
  }
});

helmTest('the chart refuses a pasted credential without quoting it', (t) => {
  const pair = 'AKIA:hunter2';
  for (const pasted of [
    { url: `s3://${pair}@acme` },
    { endpoint: `https://${pair}@host` },
    { secretName: pair },
  ]) {
    const { message } = t.throws(() => renderText({ archive: { url, ...pasted } }), { message: /Secret/ });
    t.notRegex(message, /hunter2/);
  }
});

refuses([
  [{ archive: { url, claimName: 'nfs' } }, /not both/],
  [{ archive: { url: 'file:///mnt' } }, /belongs in archive.claimName/],
  [{ archive: { secretName: 's3-key' } }, /no effect unless archive.url/],
  [{ archive: { url, restoreWindow: '7' } }, /restoreWindow/],
  [{ broker: { config: { archive: { url } } } }, /url/],
  [restoring({}), /either restore.sourceCluster/],
  [restoring({ sourceCluster: 'prod' }, {}), /requires the original release's archive.url/],
  [restoring({ sourceCluster: 'flotilla' }), /confirm with restore.takeOver/],
  [restoring({ sourceCluster: 'prod', at: '2027-03-01 09:14' }), /restore.at/],
  [restoring({ sourceCluster: 'prod', histories: { g7: 'ab12' } }), /g7, which is not in brokerGroups/],
  [restoring({ claimName: 'backup', directory: 'old', takeOver: true }), /apply only to the archive/],
  [
    restoring({ sourceCluster: 'prod', takeOver: true }, { archive: { url, readOnly: true } }),
    /archive.readOnly/,
  ],
]);

const hasPromtool = spawnSync('promtool', ['--version']).status === 0;
(hasHelm && hasPromtool ? test : test.skip)('an alert fires while the backup CronJob fails', (t) => {
  const objects = render({
    backup: { enabled: true, claimName: 'backup' },
    monitoring: { serviceMonitor: { enabled: true, alerts: false } },
  });
  const cwd = tempDir(t);
  writeFileSync(
    join(cwd, 'rules.json'),
    JSON.stringify(objects.get('PrometheusRule/flotilla-backup')?.['spec']),
  );
  copyFileSync(join(root, 'test/deploy/backup-alert.yml'), join(cwd, 'test.yml'));
  const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', 'test.yml'], {
    cwd,
    encoding: 'utf8',
  });
  t.is(status, 0, stdout + stderr);
});
