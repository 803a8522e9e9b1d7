import { once } from 'node:events';
import { createServer } from 'node:net';
import { networkInterfaces } from 'node:os';
import test from 'ava';
import { connect } from '../../../src/client/index.ts';
import { CredentialSource } from '../../../src/client/wire/credentials/credential-source.ts';
import { explainRefusal } from '../../../src/client/wire/credentials/reauthentication.ts';
import { TokenLifetime } from '../../../src/client/wire/credentials/token-lifetime.ts';
import { openClient } from '../../../src/net/channel.ts';
import { connectionProblem } from '../../../src/net/connected.ts';
import { LoopbackCredentials } from '../../../src/net/loopback-credentials.ts';

const tokenWith = (claims: object): string =>
  `e30.${Buffer.from(JSON.stringify(claims)).toString('base64url')}.c2ln`;

test('a token is renewed within its lifetime, whatever the clock shows', (t) => {
  const token = tokenWith({ iat: 1000, exp: 1600 });
  const delayAt = (seconds: number, isRenewal = true): number =>
    new TokenLifetime(token, 1000 * seconds, 0).firstDelayMs(0, isRenewal) / 1000;
  t.is(delayAt(1000), 300);
  t.is(delayAt(1400), 100);
  t.is(delayAt(0), 300, 'a slow clock');
  t.is(delayAt(9000), 300, 'a fast clock');
  t.is(delayAt(1598), 60, 'a fast clock does not cause a request every second');
  t.is(delayAt(1598, false), 1, 'the first token may really be that old');
  t.is(new TokenLifetime(tokenWith({ exp: 1e12 }), 0, 0).firstDelayMs(0, false), 30 * 60_000);
  t.is(new TokenLifetime('opaque', 0, 0).firstDelayMs(0, false), 30_000);
});

test('concurrent renewals share one call, and an unchanged token is no problem early in its lifetime', async (t) => {
  let calls = 0;
  const token = tokenWith({ exp: Date.now() / 1000 + 3600 });
  const provide = (): { token: string } => {
    calls += 1;
    return { token: `${token}\n` };
  };
  using source = await CredentialSource.open(provide, {});
  const { replaced } = source;
  await Promise.all([source.load(), source.load(), source.load()]);
  t.deepEqual([calls, replaced.aborted, source.problem], [2, false, undefined]);
  t.deepEqual(source.dialer.metadata().get('authorization'), [`Bearer ${token}`]);
});

test('an invalid token is refused without being shown', async (t) => {
  await t.throwsAsync(CredentialSource.open({ token: 'Bearer secret' }, {}), {
    code: 'INVALID_ARGUMENT',
    message: 'credentials.token: expected a token, without the prefix "Bearer"',
  });
  await t.throwsAsync(CredentialSource.open({ token: 'x'.repeat(100_000) }, {}), {
    message: 'credentials.token: the token is larger than 12288 bytes; remove claims from it',
  });
});

test("an older server's refusal of a token is explained", (t) => {
  t.regex(
    explainRefusal('the authorization header is not an MQv2-HMAC-SHA1 signature'),
    /^this server's release accepts no tokens/,
  );
});

const own = Object.values(networkInterfaces())
  .flat()
  .find((one) => one?.family === 'IPv4' && !one.internal)?.address;

(own === undefined ? test.skip : test)('a token is sent in plaintext only on loopback', async (t) => {
  let bytes = 0;
  const server = createServer((socket) =>
    socket.on('data', (data) => (bytes += data.length)).on('error', () => undefined),
  );
  await once(server.listen(0, own), 'listening');
  t.teardown(() => void server.close());
  const bound = server.address();
  const addresses = `${own}:${typeof bound === 'object' ? bound?.port : 0}`;
  const options = { addresses, credentials: { token: tokenWith({}) }, wait: false };
  await t.throwsAsync(connect(options), { code: 'INVALID_ARGUMENT', message: /in plaintext; set tls/ });
  await (await connect({ ...options, allowPlaintextTokens: true })).close();

  // A server can advertise any address.
  const advertised = openClient(addresses, new LoopbackCredentials());
  t.teardown(() => advertised.close());
  t.regex(
    (await connectionProblem(advertised, Date.now() + 60_000)) ?? '',
    /not sent to another machine in plaintext/,
  );
  t.is(bytes, 0);
});
