import test from 'ava';
import { proxyFor } from '../../src/net/outbound-proxy.ts';

const proxy = 'http://proxy.invalid:3128';
const route = (url: string, env: Record<string, string> = {}): string | undefined =>
  proxyFor(new URL(url), { HTTPS_PROXY: proxy, ...env })?.origin;

test('each protocol has its own proxy variable, and the lowercase name takes precedence', (t) => {
  t.is(route('http://a.invalid'), undefined);
  t.is(route('http://a.invalid', { HTTP_PROXY: proxy }), proxy);
  t.is(route('https://a.invalid', { https_proxy: '' }), proxy);
  t.is(route('https://a.invalid', { https_proxy: 'other.invalid:81' }), 'http://other.invalid:81');
});

test('NO_PROXY matches domains, ports, addresses and ranges', (t) => {
  const env = {
    NO_PROXY: 'A.test, .b.test,*.c.test,d.test:443,192.0.2.0/25,[2001:db8::1]:9000,2001:db8::2,',
  };
  for (const host of 'a.test x.a.test b.test x.c.test d.test 192.0.2.7 [2001:db8::1]:9000 [2001:db8::2]'.split(
    ' ',
  ))
    t.is(route(`https://${host}`, env), undefined, host);
  for (const host of ['xa.test', 'd.test:444', '192.0.2.200', '[2001:db8::1]'])
    t.is(route(`https://${host}`, env), proxy, host);
  t.is(route('https://a.test', { no_proxy: '*' }), undefined);
});

test('loopback, link-local and in-cluster hosts are never proxied', (t) => {
  const cluster = ['kubernetes.default.svc.corp', 'minio.store.svc', 'a.b.svc.cluster.local', '192.0.2.1'];
  for (const host of ['localhost', '127.0.0.2', '[::1]', '169.254.1.1', '[fe80::1]', ...cluster])
    t.is(route(`https://${host}`, { KUBERNETES_SERVICE_HOST: '192.0.2.1' }), undefined, host);
});

test('an invalid proxy URL fails only the requests that need it, and is not quoted', (t) => {
  for (const value of ['socks5://u:hunter@p:1', 'http://u:12/hunter@p', 'http://u:hunter%@p']) {
    const env = { HTTPS_PROXY: value };
    t.throws(() => route('https://a.test', env), { message: /^HTTPS_PROXY is not(?!.*hunter)/ });
    t.is(route('https://localhost', env), undefined);
  }
});
