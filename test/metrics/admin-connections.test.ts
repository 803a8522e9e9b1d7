import { once } from 'node:events';
import { Agent, request } from 'node:http';
import { connect, type Socket } from 'node:net';
import test from 'ava';
import { AdminHttp } from '../../src/metrics/admin-http.ts';
import { Metrics } from '../../src/metrics/metrics.ts';
import { splitAddress } from '../../src/net/address.ts';

const quiet = { checks: { live: [], ready: [], startup: [] }, metrics: new Metrics() };

async function open(http: AdminHttp, begin = ''): Promise<Socket> {
  const socket = connect(splitAddress(http.address));
  socket.on('error', () => undefined);
  await once(socket, 'connect');
  socket.write(begin);
  return socket;
}

test('idle connections and partial requests do not block other clients', async (t) => {
  await using http = await AdminHttp.listen('127.0.0.1:0', quiet);
  const silent = [];
  for (let number = 0; number < 200; number += 1)
    silent.push(await open(http, number % 2 === 0 ? '' : 'GET /livez HTTP/1.1\r\nhost:'));
  const response = await fetch(`http://${http.address}/livez`);
  t.is(response.status, 200);
  const [oldest] = silent;
  if (oldest?.closed === false) await once(oldest, 'close');
  t.true(silent.filter(({ closed }) => !closed).length <= 64);
  for (const socket of silent) socket.destroy();
});

test('an active connection is kept when idle ones are evicted', async (t) => {
  await using http = await AdminHttp.listen('127.0.0.1:0', quiet);
  const active = await open(http);
  const silent = [];
  for (let number = 0; number < 150; number += 1) {
    if (number % 20 === 0) {
      active.write('GET /livez HTTP/1.1\r\nhost: x\r\n\r\n');
      await once(active, 'data');
    }
    silent.push(await open(http));
  }
  t.false(active.closed);
  for (const socket of [active, ...silent]) socket.destroy();
});

test('a partial request soon gets a response and is closed, with or without other connections', async (t) => {
  await using http = await AdminHttp.listen('127.0.0.1:0', { ...quiet, headersTimeoutMs: 50 });
  const [silent, half] = [await open(http), await open(http, 'GET /livez HTTP/1.1\r\nhost:')];
  const response: string[] = [];
  silent.resume();
  half.setEncoding('utf8').on('data', (chunk: string) => response.push(chunk));
  await Promise.all([once(silent, 'close'), once(half, 'close')]);
  t.regex(response.join(''), /^HTTP\/1\.1 408 /);
});

test('requests share a connection, and HEAD reports the length of the response', async (t) => {
  await using http = await AdminHttp.listen('127.0.0.1:0', quiet);
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  const send = (method: string): Promise<[number | undefined, string | undefined, boolean]> =>
    new Promise((resolve) => {
      const outgoing = request(`http://${http.address}/livez`, { agent, method }, (response) => {
        const { statusCode, headers } = response;
        response.on('end', () => resolve([statusCode, headers['content-length'], outgoing.reusedSocket]));
        response.resume();
      }).end();
    });
  t.deepEqual(await send('GET'), [200, '3', false]);
  t.deepEqual(await send('HEAD'), [200, '3', true]);
  agent.destroy();
});

test('a refusal lists the allowed methods, and an unknown path lists the valid paths', async (t) => {
  await using http = await AdminHttp.listen('127.0.0.1:0', quiet);
  const posted = await fetch(`http://${http.address}/livez`, { method: 'POST', body: 'x' });
  t.deepEqual([posted.status, posted.headers.get('allow')], [405, 'GET, HEAD']);
  const unknown = await fetch(`http://${http.address}/health`, { method: 'POST', body: 'x' });
  t.is(unknown.status, 404);
  t.regex(
    await unknown.text(),
    /^paths: \/livez \/readyz \/startupz \/metrics\n.*configuration key `dashboard`/,
  );
});
