import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { resolveBrokerConfig } from '../../src/config/broker-config.ts';
import { resolveNamesrvConfig } from '../../src/config/namesrv-config.ts';
import type { Sources } from '../../src/config/resolve.ts';
import { tempDir } from '../support/temp-dir.ts';

const members = ['a=127.0.0.1:10912,127.0.0.1:10911'];
const broker = { cluster: 'c', group: 'g0', name: 'a', dataDir: '/data', members };
const auth = ['auth.enabled=true', 'auth.adminFile=/a', 'auth.secretsKeyFile=/s'];
const users = [{ claim: 'azp', value: 'billing', user: 'billing' }];
const issuer = { issuer: 'https://login.example.com', audience: 'flotilla', users };
const oidc = (...changes: object[]): string =>
  `auth.oidc=${JSON.stringify(changes.map((each) => ({ ...issuer, ...each })))}`;
const certificates = [
  'auth.certificates.caFile=/devices.crt',
  'auth.certificates.users=[{ claim: OU, value: sensors, user: fleet }]',
];

const processes = {
  'a broker': (sources: Omit<Sources, 'env'>) => resolveBrokerConfig({ env: {}, flags: broker, ...sources }),
  'a NameServer': (sources: Omit<Sources, 'env'>) =>
    resolveNamesrvConfig({ env: {}, flags: { cluster: 'c' }, ...sources }),
};

for (const [name, read] of Object.entries(processes)) {
  test(`${name}: the keys for tokens and client certificates are loaded`, (t) => {
    const sets = [
      ...auth,
      oidc({}),
      ...certificates,
      'auth.certificates.subjectClaim=dns',
      'auth.allowPlaintextTokens=true',
    ];
    t.like(read({ sets }).security.auth, {
      issuers: [
        { issuer: issuer.issuer, audience: ['flotilla'], users, subjectClaim: 'sub', clockSkew: 60_000 },
      ],
      allowsPlaintextTokens: true,
      certificates: {
        caFile: '/devices.crt',
        subjectClaim: 'dns',
        users: [{ claim: 'ou', value: 'sensors', user: 'fleet' }],
      },
    });
  });

  test(`${name}: an invalid issuer or certificate mapping is refused with the reason`, (t) => {
    const mistakes: readonly (readonly [readonly string[], RegExp])[] = [
      [[oidc({})], /auth\.oidc needs auth\.enabled/],
      [certificates, /auth\.certificates needs auth\.enabled/],
      [[...auth, ...certificates.slice(1)], /must be set together/],
      [[...auth, oidc({}, {})], /listed twice/],
      [[...auth, oidc({ users: [] })], /at least one mapping/],
      [[...auth, oidc({ issuer: 'http://login.example.com' })], /must use https/],
      [
        [...auth, oidc({ jwksFile: '/keys', jwksUri: 'https://login.example.com/keys' })],
        /either jwksFile or jwksUri/,
      ],
      [[...auth, oidc({ clientSecretFile: '/secret' })], /needs clientId/],
      [[...auth, oidc({ clientSecret: 'hunter2' })], /clientSecret/],
      [
        [...auth, oidc({ jwksUri: 'https://root:hunter2@login.example.com' })],
        /must not contain credentials/,
      ],
    ];
    for (const [sets, message] of mistakes)
      t.notRegex(t.throws(() => read({ sets }), { message }).message, /hunter2/);
  });

  test(`${name}: a misspelled field is named, and not the field that is therefore missing`, (t) => {
    const mistakes: readonly (readonly [object, RegExp])[] = [
      [{ audience: undefined, audiance: 'mq' }, /unknown field "audiance", did you mean "audience"\?/],
      [{ clientSecret: 'hunter2' }, /unknown field "clientSecret", did you mean "clientSecretFile"\?/],
      [
        { users: [{ claim: 'azp', values: 'a', user: 'a' }] },
        /unknown field "values", did you mean "value"\?/,
      ],
    ];
    for (const [fields, message] of mistakes)
      t.throws(() => read({ sets: [...auth, oidc(fields)] }), { message });
  });

  test(`${name}: an issuer without its dash is reported as a malformed list`, (t) => {
    const file = join(tempDir(t), 'config.yaml');
    writeFileSync(file, 'auth:\n  oidc:\n    issuer: https://login.example.com\n');
    t.throws(() => read({ file }), { message: /auth\.oidc must be a list; start each entry with "- "$/ });
  });

  test(`${name}: the URL of the discovery document is refused as an issuer`, (t) => {
    const sets = [...auth, oidc({ issuer: `${issuer.issuer}/.well-known/openid-configuration` })];
    t.throws(() => read({ sets }), { message: /remove \/\.well-known\/openid-configuration/ });
  });

  test(`${name}: a secret in place of an issuer's file is not listed`, (t) => {
    const listed = (file: string): string =>
      JSON.stringify(
        read({ sets: [...auth, oidc({ clientId: 'mq', clientSecretFile: file, tokenFile: file })] }).settings,
      );
    t.notRegex(listed('hunter2'), /hunter2/);
    t.regex(listed('/etc/oidc.key'), /\/etc\/oidc\.key/);
  });

  test(`${name}: a warning reports a client CA that peerTls also trusts, even in another file`, (t) => {
    const bundle = (...cas: string[]): string => {
      const path = join(tempDir(t), 'ca.crt');
      writeFileSync(
        path,
        cas.map((ca) => `-----BEGIN CERTIFICATE-----\n${ca}\n-----END CERTIFICATE-----\n`).join(''),
      );
      return path;
    };
    const peerTls = ['peerTls.certFile=/c', 'peerTls.keyFile=/k', `peerTls.caFile=${bundle('AAAA', 'BBBB')}`];
    const warningsFor = (ca: string): string => {
      const warnings: string[] = [];
      const sets = [...auth, ...certificates.slice(1), `auth.certificates.caFile=${bundle(ca)}`, ...peerTls];
      read({ sets, onWarning: (warning) => warnings.push(warning) });
      return warnings.join();
    };
    t.regex(warningsFor('BB\r\nBB'), /contain the same CA/);
    t.notRegex(warningsFor('CCCC'), /contain the same CA/);
  });

  test(`${name}: a warning names each mapping with an asterisk that is not a wildcard`, (t) => {
    const literal = ['*.example.com', 'mq-*-admins', '*@*.example.com', '*@example.*'];
    const entries = ['*', 'mq-*', '*@example.com', ...literal].map((value) => ({
      claim: 'email',
      value,
      user: 'staff',
    }));
    const warnings: string[] = [];
    read({
      sets: [
        ...auth,
        oidc({ users: entries }),
        'auth.certificates.caFile=/devices.crt',
        `auth.certificates.users=${JSON.stringify(entries)}`,
      ],
      onWarning: (warning) => warnings.push(warning),
    });
    t.deepEqual(
      warnings.flatMap((warning) => /"(.+)" has a \*/.exec(warning)?.[1] ?? []),
      [...literal, ...literal],
    );
  });

  test(`${name}: a warning names tls.caFile if tokens or certificates would be forwarded in plaintext`, (t) => {
    const warns = (...sets: string[]): boolean => {
      const warnings: string[] = [];
      read({
        sets: [...auth, 'listen=0.0.0.0:10911', ...sets],
        onWarning: (warning) => warnings.push(warning),
      });
      return warnings.some((warning) => warning.includes('tls.caFile'));
    };
    t.true(warns(oidc({})));
    t.true(warns(...certificates));
    t.false(warns());
    for (const remedy of ['tls.caFile=/ca', 'auth.allowPlaintextTokens=true', 'listen=127.0.0.1:10911'])
      t.false(warns(oidc({}), remedy), remedy);
  });
}
