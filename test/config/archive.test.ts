import { inspect } from 'node:util';
import test from 'ava';
import { resolveBrokerConfig } from '../../src/config/broker-config.ts';

const members = ['a=127.0.0.1:1,127.0.0.1:2'];
const flags = { cluster: 'test', group: 'g0', name: 'a', dataDir: '/data', members };
const broker = (...sets: string[]) => resolveBrokerConfig({ env: {}, flags, sets });

test('by default, a broker has no archive', (t) => {
  t.like(broker().archive, { url: undefined, intervalMs: 1000, restoreWindowMs: 7 * 86_400_000 });
});

test('every archive key reaches the configuration and its listing', (t) => {
  const sets = [
    'archive.url=s3://acme/prod',
    'archive.endpoint=https://s3.example.com:9000',
    'archive.region=eu-west-1',
    'archive.pathStyle=false',
    'archive.caFile=/etc/ca.pem',
    'archive.credentialsFile=/etc/s3.key',
    'archive.interval=5s',
    'archive.restoreWindow=30d',
    'archive.maxLocalBytes=10GiB',
  ];
  const { archive, settings = [] } = broker(...sets);
  t.deepEqual(archive, {
    url: 's3://acme/prod',
    intervalMs: 5000,
    restoreWindowMs: 30 * 86_400_000,
    maxLocalBytes: 10 * 2 ** 30,
    access: {
      endpoint: 'https://s3.example.com:9000',
      region: 'eu-west-1',
      pathStyle: false,
      caFile: '/etc/ca.pem',
      credentialsFile: '/etc/s3.key',
    },
  });
  const listed = settings.filter(({ key }) => key.startsWith('archive.'));
  t.deepEqual(
    listed.map(({ key, value }) => `${key}=${value}`),
    sets,
  );
});

test('a trailing slash does not change the URL', (t) => {
  for (const url of ['s3://acme', 's3://acme.eu/env=prod/v1.2', 'file:///mnt/shared disk'])
    for (const end of ['', '/', '//']) t.is(broker(`archive.url=${url}${end}`).archive?.url, url);
});

test('an endpoint may be a host name or an IP address', (t) => {
  for (const endpoint of ['https://s3.example.com/', 'http://127.0.0.1:9000', 'http://[::1]:9000'])
    t.is(broker(`archive.endpoint=${endpoint}`).archive?.access.endpoint, endpoint);
});

test('an invalid value is refused with the expected form', (t) => {
  const urls = [
    'acme',
    '/mnt/archive',
    's3://',
    's3:///prod',
    's3://acme//prod',
    's3://acme/../prod',
    's3://acme/a b',
    'gs://acme',
    'file://host/mnt',
    'file:///',
    'file:///mnt/.',
    'file:///mnt/a\nb',
  ];
  const mistakes = [
    ...urls.map((url) => [`url=${url}`, /archive.url.*expected s3:\/\/BUCKET\/PREFIX or file/] as const),
    ['url=https://s3.example.com/acme', /belongs in archive.endpoint/],
    ['endpoint=s3.example.com', /expected https:\/\/HOST/],
    ['endpoint=https://s3.example.com/acme', /the bucket belongs in archive.url/],
    ['endpoint=https://s3.example.com:70000', /the port is invalid/],
    ['region=eu west', /such as eu-west-1/],
    ['pathStyle=yes', /expected true or false/],
    ['interval=10ms', /archive.interval = "10ms"/],
    ['restoreWindow=0s', /archive.restoreWindow = "0s"/],
  ] as const;
  for (const [set, message] of mistakes)
    t.throws(() => broker(`archive.${set}`), { code: 'CONFIG_INVALID', message }, set);
});

test('a pasted credential is refused, and the error does not quote it', (t) => {
  const secret = 'wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY';
  const pair = `AKIAEXAMPLE:${secret}`;
  const contents = [secret, pair, `[default]\naws_secret_access_key = ${secret}`];
  const pasted = {
    url: [
      pair,
      `s3://${pair}@acme/prod`,
      `s3://acme/${pair}`,
      `s3://acme?secret=${secret}`,
      `file://${pair}@host/mnt`,
    ],
    endpoint: [
      `https://${pair}@s3.example.com`,
      'https://AKIAEXAMPLE:K7MDENG',
      `https://s3.example.com?key=${secret}`,
    ],
    region: contents,
    caFile: contents,
    credentialsFile: [...contents, [pair]],
  };
  for (const [name, values] of Object.entries(pasted))
    for (const value of values) {
      const error = t.throws(
        () => resolveBrokerConfig({ env: {}, flags: { ...flags, [`archive.${name}`]: value } }),
        { code: 'CONFIG_INVALID', message: new RegExp(`archive.${name} = \\(hidden\\)`) },
      );
      t.notRegex(inspect(error), /K7MDENG|AKIA/);
    }
});
