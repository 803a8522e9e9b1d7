import { z } from 'zod';
import { brokerConfig, helmTest, podOf, refuses, render } from './objects.ts';

const users = [{ claim: 'groups', value: 'mq-admins', user: 'operators' }];
const issuer = { issuer: 'https://login.example.com', audience: 'flotilla', users };
const oidc = [{ ...issuer, caSecretName: 'login-ca', clientId: 'mq', clientSecretName: 'login' }];
const serviceAccounts = { enabled: true, users: [{ namespace: 'shop', name: '*', user: 'billing' }] };
const certificates = { caSecretName: 'devices', users: [{ claim: 'ou', value: 'sensors', user: 'fleet' }] };
const egress = [{ to: [{ ipBlock: { cidr: '192.0.2.1/32' } }], ports: [{ port: 6443 }] }];
const withAuth = (auth: object, security: object = { tls: { secretName: 'tls' } }): object => ({
  security: { ...security, auth: { secretName: 'keys', ...auth } },
});

helmTest('servers mount every file of their issuers and client CA, and Jobs mount none', (t) => {
  const objects = render({
    ...withAuth({ oidc, serviceAccounts, certificates, egress }),
    apply: { users: { billing: { noSecret: true } } },
  });
  const { auth } = brokerConfig(t, objects).security;
  t.like(auth, {
    issuers: [
      { issuer: issuer.issuer, users, clientId: 'mq' },
      {
        issuer: 'https://kubernetes.default.svc.cluster.local',
        users: [{ claim: 'sub', value: 'system:serviceaccount:shop:*' }],
      },
    ],
    certificates: { users: certificates.users },
  });
  const [login, kubernetes] = auth?.issuers ?? [];
  const paths = [
    login?.caFile,
    login?.clientSecretFile,
    kubernetes?.caFile,
    kubernetes?.tokenFile,
    auth?.certificates?.caFile,
  ];
  const mounted = (name: string): readonly string[] => {
    const { containers, volumes } = podOf(objects, name).spec;
    const files = containers[0].volumeMounts.flatMap((mount) =>
      Array.from(
        JSON.stringify(volumes.find((volume) => volume.name === mount.name) ?? {}).matchAll(
          /"path":"(.*?)"/g,
        ),
        ([, file]) => `${z.string().parse(mount['mountPath'])}/${file}`,
      ),
    );
    return files.filter((file) => paths.includes(file));
  };
  t.is(mounted('StatefulSet/flotilla-g0').length, paths.length);
  t.is(mounted('StatefulSet/flotilla-namesrv').length, paths.length);
  t.deepEqual(mounted('Job/flotilla-apply'), []);
  t.regex(
    JSON.stringify(objects.get('ConfigMap/flotilla-namesrv')),
    /certificates:.*oidc:.*login.example.com/,
  );
  t.regex(
    JSON.stringify(objects.get('NetworkPolicy/flotilla-issuers')),
    /\["broker","namesrv"\].*"port":53.*192.0.2.1\/32/,
  );
});

refuses([
  [withAuth({ oidc, secretName: '' }), /oidc requires security.auth.secretName/],
  [withAuth({ serviceAccounts }, {}), /tokens require security.tls/],
  [withAuth({ serviceAccounts: { enabled: true } }), /serviceAccounts.users together/],
  [withAuth({ certificates }, {}), /certificates requires security.tls/],
  [
    withAuth({ certificates }, { tls: { secretName: 'tls' }, peerTls: { secretName: 'devices' } }),
    /grants cluster membership/,
  ],
  [withAuth({ oidc: [{ ...issuer, clientSecretName: 'login' }] }), /requires clientId/],
  [withAuth({ oidc: [{ ...issuer, caFile: '/ca.crt' }] }), /caFile/],
  [
    { ...withAuth({ oidc }), archive: { url: 's3://acme/prod', egress } },
    /list the issuers in security.auth.egress/,
  ],
  [
    { ...withAuth({ oidc, egress }), archive: { url: 's3://acme/prod' } },
    /list the bucket in archive.egress/,
  ],
]);
