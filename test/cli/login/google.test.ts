import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import test, { type ExecutionContext } from 'ava';
import { Provider } from '../../../src/cli/shared/login/provider.ts';
import { FlotillaError } from '../../../src/errors/flotilla-error.ts';

const page = 'https://login.invalid/device';

/** Returns the client of a server that imitates Google's device flow. */
async function discover(
  t: ExecutionContext,
  clientSecret?: string,
  field = 'verification_url',
): Promise<Provider> {
  let polls = 0;
  const respond = (path: string | undefined, form: URLSearchParams): [number, object] => {
    if (path === '/device')
      return [200, { device_code: 'd', user_code: 'u', [field]: page, expires_in: 60, interval: 0.01 }];
    if (path !== '/token')
      return [
        200,
        { issuer, device_authorization_endpoint: `${issuer}/device`, token_endpoint: `${issuer}/token` },
      ];
    if (form.get('client_secret') !== 'secret')
      return [400, { error: 'invalid_request', error_description: 'client_secret is missing.' }];
    return polls++ === 0
      ? [428, { error: 'authorization_pending' }]
      : [200, { access_token: 'a', token_type: 'Bearer' }];
  };
  const server = createServer(
    (request, response) =>
      void text(request).then((form) => {
        const [status, body] = respond(request.url, new URLSearchParams(form));
        response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
      }),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => server.close().closeAllConnections());
  const bound = server.address();
  const issuer = `http://127.0.0.1:${typeof bound === 'object' ? bound?.port : 0}`;
  return Provider.discover({ issuer, clientId: 'cli', clientSecret, parameters: '' });
}

test("a login accepts Google's verification_url, and sends the client secret", async (t) => {
  const provider = await discover(t, 'secret');
  t.like(await provider.logIn('', ({ verification_uri }) => t.is(verification_uri, page)), {
    access_token: 'a',
  });
  t.like(await provider.refresh('r'), { access_token: 'a' });
});

test('a missing client secret and an invalid response each get their own advice', async (t) => {
  for (const [provider, advice] of [
    [await discover(t), /--client-secret-file/],
    [await discover(t, 'secret', 'link'), /its response is invalid/],
  ] as const) {
    const error = await t.throwsAsync(provider.logIn('', () => undefined));
    t.regex(FlotillaError.is(error) ? error.next : '', advice);
  }
});
