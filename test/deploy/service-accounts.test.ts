// Needs real processes, because a Kubernetes API server issues the tokens.
/** Runs in the network namespace of the control plane that machine/control-plane.sh starts. The test does the kubelet's work. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { z } from 'zod';
import { checkIssuer } from '../../src/cli/doctor/issuers.ts';
import { flotilla, type Run } from '../cli/flotilla.ts';
import { startBroker } from '../fronts/broker.ts';
import { tempDir } from '../support/temp-dir.ts';
import { eventually } from '../support/wait.ts';
import { renderText, root } from './helm.ts';
import { brokerConfig, objectsIn } from './objects.ts';

/** This wrapper can reach only the test's control plane. */
const program = join(root, '.build/deploy/control-plane/bin/kubectl');
const kubectl = (command: string, input = ''): string =>
  execFileSync(program, command.split(' '), { input, encoding: 'utf8' });
const apiServer = 'https://127.0.0.1:6443';

async function acceptsServiceAccounts(t: ExecutionContext): Promise<void> {
  t.timeout(600_000);
  const dir = tempDir(t);
  const write = (name: string, text: string): string => {
    writeFileSync(join(dir, name), text);
    return join(dir, name);
  };
  const { issuer } = z
    .object({ issuer: z.string() })
    .parse(JSON.parse(kubectl('get --raw /.well-known/openid-configuration')));
  const serviceAccounts = {
    enabled: true,
    issuer,
    users: [{ namespace: 'shop', name: 'billing', user: 'billing' }],
  };
  const egress = [{ to: [{ ipBlock: { cidr: '127.0.0.1/32' } }], ports: [{ port: 6443 }] }];
  const manifests = renderText({
    security: { auth: { secretName: 'keys', serviceAccounts, egress }, tls: { secretName: 'tls' } },
  });
  const exists = (name: string): Promise<void> =>
    eventually(120_000, () => kubectl(`-n flotilla get ${name} --ignore-not-found`) !== '', `${name} exists`);
  for (const name of ['flotilla', 'shop']) kubectl(`create namespace ${name}`);
  await exists('serviceaccount/default');
  kubectl('-n flotilla apply --validate=strict --warnings-as-errors -f -', manifests);
  await exists('pod/flotilla-g0-0');
  await exists('configmap/kube-root-ca.crt');
  write(
    'token',
    kubectl('-n flotilla create token default --bound-object-kind Pod --bound-object-name flotilla-g0-0'),
  );
  write(
    'ca.crt',
    kubectl(String.raw`-n flotilla get configmap kube-root-ca.crt -o jsonpath={.data.ca\.crt}`),
  );

  const local = manifests
    .replaceAll('/etc/flotilla-kubernetes', dir)
    .replaceAll('https://kubernetes.default.svc', apiServer);
  const [settings] = brokerConfig(t, objectsIn(local)).security.auth?.issuers ?? [];
  if (settings === undefined) throw new Error('the chart has configured no issuer');
  const doctor = async (changes: object): Promise<string> =>
    JSON.stringify(await checkIssuer({ ...settings, ...changes }, 60_000));
  t.regex(await doctor({ jwksUri: undefined }), /"signing keys of \S+ 1"/, 'discovery works too');
  t.regex(await doctor({ tokenFile: undefined }), /HTTP 40[13].*tokenFile/);
  t.regex(await doctor({ caFile: undefined }), /the provider's CA certificate/);

  const broker = await startBroker(t, {
    hasUsers: true,
    sets: [`auth.oidc=${JSON.stringify([{ ...settings, clockSkew: undefined }])}`],
  });
  const { admin } = broker.flotilla;
  await admin.users.set({ name: 'billing', noSecret: true });
  await admin.users.setRule('billing', {
    effect: 'allow',
    resource: 'topic',
    match: 'prefix',
    name: 'ready',
    actions: ['pub'],
  });
  const page = readFileSync(join(root, 'docs/reference/kubernetes.md'), 'utf8');
  for (const name of ['billing', 'other']) kubectl(`-n shop create serviceaccount ${name}`);
  kubectl(
    'apply --validate=strict --warnings-as-errors -f -',
    /apiVersion: v1\nkind: Pod\n[^`]*/.exec(page)?.[0],
  );
  const run = (request: string, command: string): Promise<Run> => {
    const tokenFile = write('flotilla', kubectl(`-n shop create token ${request}`));
    return flotilla([
      ...command.split(' '),
      '--token-file',
      tokenFile,
      '--namesrv',
      broker.clientAddress,
      '--timeout',
      '1m',
    ]);
  };
  const projected =
    'billing --audience flotilla --duration 600s --bound-object-kind Pod --bound-object-name billing';
  t.regex((await run(projected, 'whoami')).stdout, /system:serviceaccount:shop:billing/);
  const sent = await run(projected, 'produce ready hello');
  t.is(sent.code, 0, sent.stderr);
  t.regex((await run('billing', 'whoami')).stderr, /audience .* must include flotilla/);
  t.regex((await run('other --audience flotilla', 'whoami')).stderr, /no entry of .* matches the token/);
}

const title = "a broker with the chart's settings accepts only the mapped service account's tokens";
if (process.env['FLOTILLA_CONTROL_PLANE'] === '1') test(title, acceptsServiceAccounts);
else test.skip(`${title} (opt-in: npm run test:service-accounts)`, acceptsServiceAccounts);
