import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { PutObjectCommand } from '@aws-sdk/client-s3';
import test, { type ExecutionContext } from 'ava';
import forge from 'node-forge';
import { testAuthority } from '../../chaos/host/certificates.ts';
import { Provider } from '../../src/cli/shared/login/provider.ts';
import { providerFetch } from '../../src/net/provider-fetch.ts';
import { Clients } from '../../src/object-store/s3/clients.ts';
import { explain } from '../../src/object-store/s3/failures.ts';
import { TestIssuer } from '../support/issuer.ts';
import { tempDir } from '../support/temp-dir.ts';

const { privateKey: key, publicKey } = generateKeyPairSync('rsa', {
  modulusLength: 2048,
  publicKeyEncoding: { type: 'spki', format: 'pem' },
  privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
});
const certificate = forge.pki.createCertificate();
certificate.publicKey = forge.pki.publicKeyFromPem(publicKey);
certificate.validity.notAfter = new Date('2049-01-01');
certificate.setSubject([{ name: 'commonName', value: 'test' }]);
certificate.setIssuer(certificate.subject.attributes);
certificate.setExtensions([{ name: 'subjectAltName', altNames: [{ type: 2, value: '*.corp.invalid' }] }]);
certificate.sign(forge.pki.privateKeyFromPem(key), forge.md.sha256.create());
const cert = forge.pki.certificateToPem(certificate);

const assumedRole = `<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
<AccessKeyId>a</AccessKeyId><SecretAccessKey>b</SecretAccessKey><SessionToken>c</SessionToken>
</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`;

function file(t: ExecutionContext, content: string): string {
  const path = join(tempDir(t), 'file');
  writeFileSync(path, content);
  return path;
}

/** Starts a proxy that serves every host itself, and points the environment at it. Returns the requests that it receives. */
async function startProxy(t: ExecutionContext, password = 'hunter%402'): Promise<readonly string[]> {
  const seen: string[] = [];
  const serve: RequestListener = (request, response) =>
    void text(request).then((body) => {
      const { method, url = '', headers } = request;
      if (method === 'PUT') seen.push(`PUT ${url.split('?')[0]} ${body}`);
      response.end(method === 'POST' ? assumedRole : headers['user-agent']);
    });
  const origin = createTlsServer({ cert, key }, serve);
  const proxy = createServer(serve).on('connect', ({ url = '', headers }, socket) => {
    seen.push(url);
    socket.on('error', () => socket.destroy());
    t.teardown(() => void socket.destroy());
    if (headers['proxy-authorization'] !== `Basic ${btoa('me:hunter@2')}`)
      socket.end('HTTP/1.1 407 No\r\n\r\n');
    else if (!url.startsWith('silent')) {
      socket.write('HTTP/1.1 200 OK\r\n\r\n');
      origin.emit('connection', socket);
    }
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => proxy.close().closeAllConnections());
  const bound = proxy.address();
  for (const name of Object.keys(process.env))
    if (/^AWS_|_proxy$/i.test(name)) Reflect.deleteProperty(process.env, name);
  for (const name of ['HTTP_PROXY', 'HTTPS_PROXY'])
    process.env[name] = `http://me:${password}@127.0.0.1:${typeof bound === 'object' ? bound?.port : 0}`;
  Object.assign(process.env, {
    AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED: 'true',
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_CONFIG_FILE: file(t, ''),
    AWS_SHARED_CREDENTIALS_FILE: file(t, ''),
    AWS_ENDPOINT_URL_STS: 'https://sts.corp.invalid',
    AWS_ROLE_ARN: 'arn:aws:iam::1:role/archive',
    AWS_WEB_IDENTITY_TOKEN_FILE: file(t, 'token'),
  });
  return seen;
}

async function putTwice(endpoint: string, caFile: string): Promise<void> {
  const client = new Clients({ endpoint, caFile }).current('us-east-1');
  for (const body of ['1', '2'])
    await client.send(new PutObjectCommand({ Bucket: 'b', Key: 'k', Body: Buffer.from(body) }));
}

test.serial('S3 and STS use HTTPS_PROXY with a private CA, and S3 reuses its tunnel', async (t) => {
  const seen = await startProxy(t);
  await putTwice('https://s3.corp.invalid', file(t, cert));
  t.deepEqual(seen, ['sts.corp.invalid:443', 's3.corp.invalid:443', 'PUT /b/k 1', 'PUT /b/k 2']);
});

test.serial('a plaintext S3 endpoint uses HTTP_PROXY without a tunnel', async (t) => {
  const seen = await startProxy(t);
  const endpoint = 'http://s3.corp.invalid:9000';
  await putTwice(endpoint, file(t, cert));
  t.deepEqual(seen.slice(1), [`PUT ${endpoint}/b/k 1`, `PUT ${endpoint}/b/k 2`]);
});

test.serial(
  'servers on loopback are reached directly with an intermediate CA, while STS uses the proxy',
  async (t) => {
    const seen = await startProxy(t);
    const authority = testAuthority().intermediate('servers');
    const caFile = file(t, `${cert}\n${authority.cert}`);
    for (const { url } of [await TestIssuer.start(t), await TestIssuer.start(t, authority.issue('server'))]) {
      t.is((await providerFetch(caFile)(`${url}/keys`, {})).status, 200);
      await putTwice(url, caFile);
    }
    t.deepEqual(seen, ['sts.corp.invalid:443', 'sts.corp.invalid:443']);
  },
);

test.serial('a provider request has a User-Agent, and verifies the server through the tunnel', async (t) => {
  await startProxy(t);
  const get = providerFetch(file(t, cert));
  t.is(await (await get('https://login.corp.invalid', {})).text(), 'flotilla');
  await t.throwsAsync(get('https://other.invalid', {}), { code: 'ERR_TLS_CERT_ALTNAME_INVALID' });
  await t.throwsAsync(providerFetch()('https://login.corp.invalid', {}), {
    code: 'DEPTH_ZERO_SELF_SIGNED_CERT',
  });
});

test.serial('a request can be aborted while the proxy does not respond', async (t) => {
  await startProxy(t);
  await t.throwsAsync(providerFetch()('https://silent.invalid', { signal: AbortSignal.timeout(100) }), {
    message: /^the proxy .* did not respond in time$/,
  });
});

test.serial('a refused tunnel names the proxy without its credentials', async (t) => {
  await startProxy(t, 'wrong');
  const message = /the proxy http:\/\/127\.0\.0\.1:\d+ did not connect to \S+ it responded with HTTP 407/;
  const error = await t.throwsAsync(putTwice('https://s3.corp.invalid', file(t, cert)), { message });
  t.regex(explain(error, []).next, /^check the proxy/);
  const login = Provider.discover({ issuer: 'https://login.corp.invalid', clientId: 'cli', parameters: '' });
  t.like(await t.throwsAsync(login, { message }), { next: 'check the proxy, HTTPS_PROXY and NO_PROXY' });
});
