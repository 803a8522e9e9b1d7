import { once } from 'node:events';
import { createServer } from 'node:http';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import test from 'ava';
import { identityKeys } from '../../../src/config/identity-keys.ts';
import { Issuer } from '../../../src/gateway/access/subjects/issuer.ts';
import { waitFor } from '../../../chaos/host/wait.ts';
import { systemClock } from '../../../src/runtime/clock.ts';

test('a fetch from a provider that never responds times out, even after a garbage collection', async (t) => {
  setFlagsFromString('--expose-gc');
  const server = createServer();
  t.teardown(() => server.close().closeAllConnections());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const bound = server.address();
  const url = `http://127.0.0.1:${typeof bound === 'object' ? bound?.port : 0}`;
  const entry = { issuer: url, audience: 'flotilla', users: [{ claim: 'sub', value: 'a', user: 'a' }] };
  const [settings = t.fail('the entry was not parsed')] = identityKeys['auth.oidc'].schema.parse([entry]);
  using issuer = new Issuer(systemClock, settings, undefined, {
    everyMs: 60_000,
    pauseMs: 60_000,
    waitMs: 1,
    timeoutMs: 300,
  });
  const problem = async (): Promise<string | false> => {
    runInNewContext('gc()');
    return issuer.status.problem !== '' && issuer.status.problem;
  };
  t.regex(
    await waitFor('the timeout', problem, { timeoutMs: 10_000, everyMs: 100 }),
    /the request timed out/,
  );
});
