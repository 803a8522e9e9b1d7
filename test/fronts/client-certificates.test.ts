import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import test from 'ava';
import { AdminClient } from '../../src/client/admin/admin-client.ts';
import { certificateGrant } from '../../src/gateway/access/subjects/certificates.ts';
import { plainDialer } from '../../src/net/dialer.ts';
import { markEncrypted, securityOf } from '../../src/net/socket-security.ts';
import { tlsCredentials } from '../../src/net/tls-credentials.ts';
import { openClient } from '../../src/net/channel.ts';
import { adminMethod } from '../../src/proto/admin-codec.ts';
import { relayPath, relayTargetHeader } from '../../src/proto/admin-relay.ts';
import { replaceFile, testAuthority, writeIdentity } from '../../chaos/host/certificates.ts';
import { tempDir } from '../support/temp-dir.ts';
import { eventually } from '../support/wait.ts';
import { root, startBroker } from './broker.ts';

/** Has two organizational units, and a URI that contains the separator of Node.js's list of alternative names. */
const unusual = `-----BEGIN CERTIFICATE-----
MIIB9zCCAZ6gAwIBAgIUAJzYQ8NGbG1itTIqNtxAg2WaxyMwCgYIKoZIzj0EAwIw
QjENMAsGA1UECgwEQWNtZTEQMA4GA1UECwwHcGxhbnQgMTEQMA4GA1UECwwHc2Vu
c29yczENMAsGA1UEAwwEYSwgYjAeFw0yNjEyMzEwNjAzNDFaFw0yNzAxMDEwNjAz
NDFaMEIxDTALBgNVBAoMBEFjbWUxEDAOBgNVBAsMB3BsYW50IDExEDAOBgNVBAsM
B3NlbnNvcnMxDTALBgNVBAMMBGEsIGIwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNC
AATP+PBQzyZDGlruDZys9c+BQ2Fij3gCGUmZqRUm+67GdtjZwI4X4xTrFehDxmuK
f09fjlpfuhOUcgniONJJ/Hfoo3IwcDBPBgNVHREESDBGgg1hLmV4YW1wbGUuY29t
hiZzcGlmZmU6Ly9zaG9wL2EsIEROUzphZG1pbi5leGFtcGxlLmNvbYENYUBleGFt
cGxlLmNvbTAdBgNVHQ4EFgQUWn5bBkBv6xRvMpZtbRIph2k78gswCgYIKoZIzj0E
AwIDRwAwRAIgaK2JrHGrYWkbFCb4iUMs+Ba10n9ygaObLQrmL6QwBzICIHjpmuom
6FWZaGjKjbH8apCDY1A15c+LEDD4RU/5iSmH
-----END CERTIFICATE-----
`;

test('one field of a certificate cannot pass for another', (t) => {
  const socket = {
    authorized: true,
    getPeerCertificate: () => new X509Certificate(unusual).toLegacyObject(),
  };
  markEncrypted(socket, true);
  t.deepEqual(securityOf(socket)?.certificate?.claims, {
    cn: ['a, b'],
    o: ['Acme'],
    ou: ['plant 1', 'sensors'],
    dns: ['a.example.com'],
    uri: ['spiffe://shop/a, DNS:admin.example.com'],
    email: ['a@example.com'],
  });
  // This is how Node.js reports a malformed list of alternative names.
  const malformed = Object.assign(socket.getPeerCertificate(), { subjectaltname: null });
  t.notThrows(() => markEncrypted({ authorized: false, getPeerCertificate: () => malformed }, true));
});

test('the SPIFFE ID names a certificate that lacks the subject claim', (t) => {
  const grantOf = (cn: string[], uri: string[]): ReturnType<typeof certificateGrant> =>
    certificateGrant(
      { claims: { cn, uri, o: ['Acme'], ou: [], dns: [], email: [] }, issuer: '', expiresAtMs: 1, fault: '' },
      { caFile: '', subjectClaim: 'cn', users: [{ claim: 'o', value: 'Acme', user: 'fleet' }] },
    );
  const id = 'spiffe://example.com/ns/shop/sa/billing';
  t.like(grantOf([], [id]), { user: 'fleet', subject: { name: id } });
  t.like(grantOf(['sensor-1'], [id]), { user: 'fleet', subject: { name: 'sensor-1' } });
  t.like(grantOf([], ['https://example.com']), { kind: 'refused' });
});

test('a certificate works through a relay, and a replaced CA file applies without a restart', async (t) => {
  const dir = tempDir(t);
  const [servers, first, second] = [
    testAuthority('servers'),
    testAuthority('first'),
    testAuthority('second'),
  ];
  const { certFile, keyFile } = writeIdentity(dir, 'server', servers.issue('server'), servers);
  const caFile = join(dir, 'clients.crt');
  replaceFile(caFile, first.cert);
  const settings = (user: string): string[] => [
    `tls.certFile=${certFile}`,
    `tls.keyFile=${keyFile}`,
    `auth.certificates.caFile=${caFile}`,
    `auth.certificates.users=[{ claim: dns, value: localhost, user: ${user} }]`,
    'auth.certificates.subjectClaim=dns',
  ];
  await t.throwsAsync(startBroker(t, { hasUsers: true, sets: settings(root.accessKey) }), {
    message: /cannot map to "root", the administrator in auth.adminFile/,
  });
  const { clientAddress, flotilla } = await startBroker(t, { hasUsers: true, sets: settings('operators') });
  await flotilla.admin.users.set({ name: 'operators', administrator: true, noSecret: true });
  const credentialsOf = (authority: typeof first): ReturnType<typeof tlsCredentials> => {
    const { cert, key } = authority.issue('ada');
    return tlsCredentials({ ca: Buffer.from(servers.cert), cert: Buffer.from(cert), key });
  };

  const client = openClient(clientAddress, credentialsOf(first));
  t.teardown(() => client.close());
  const { path, requestSerialize } = adminMethod<object>('BrokerStatus');
  const headers = plainDialer.metadata();
  headers.set(relayTargetHeader, clientAddress);
  const relayed = (): Promise<unknown> =>
    new Promise(
      (resolve) =>
        void client.makeUnaryRequest(
          relayPath(path),
          requestSerialize,
          (bytes) => bytes,
          Buffer.alloc(0),
          headers,
          resolve,
        ),
    );
  t.is(await relayed(), null);

  const isAccepted = async (authority: typeof first): Promise<boolean> => {
    const dialer = { ...plainDialer, credentials: credentialsOf(authority) };
    using admin = new AdminClient({ addresses: [clientAddress], dialer, timeoutMs: 60_000 });
    return await admin.clusterStatus().then(
      () => true,
      () => false,
    );
  };
  t.false(await isAccepted(second));
  replaceFile(caFile, second.cert);
  await eventually(60_000, () => isAccepted(second), 'the new CA is trusted');
  t.false(await isAccepted(first));
});
