/** What an operator sees of a broker with a real worker. */
import { connect } from 'node:net';
import test from 'ava';
import { pino } from 'pino';
import { splitAddress } from '../../../src/net/address.ts';
import { startBroker } from '../../fronts/broker.ts';
import { freePort } from '../../support/free-port.ts';
import { eventually } from '../../support/wait.ts';

const waitMs = 30_000;

test('metrics, discards and health include a worker, also after it was killed', async (t) => {
  t.timeout(120_000);
  const lines: string[] = [];
  const adminListen = `127.0.0.1:${await freePort()}`;
  const { flotilla, stompAddress } = await startBroker(t, {
    stomp: true,
    sets: ['gateway.workers=1', `adminListen=${adminListen}`],
    logger: pino({ level: 'info' }, { write: (line) => void lines.push(line) }),
  });
  const scrape = async (): Promise<string> => (await fetch(`http://${adminListen}/metrics`)).text();
  const shows = (line: string): Promise<void> =>
    eventually(waitMs, async () => (await scrape()).includes(`\n${line}\n`), line);
  await shows('flotilla_gateway_workers 1');
  await flotilla.admin.createTopic({ name: 'jobs', queues: 1 });

  const client = connect(splitAddress(stompAddress).port, '127.0.0.1').on('error', () => undefined);
  t.teardown(() => client.destroy());
  client.resume();
  client.write('CONNECT\naccept-version:1.2\nhost:test\n\n\0');
  client.write('SUBSCRIBE\nid:1\ndestination:/queue/jobs\n\n\0');
  client.write('SEND\ndestination:/queue/jobs\nexpires:1\n\nlate\0');
  await shows('flotilla_messages_discarded_total{reason="expired"} 1');
  await shows('flotilla_protocol_connections{protocol="stomp"} 1');
  t.regex(lines.join(''), /"reason":"expired","count":1,"msg":"unread messages were deleted"/);
  t.regex(await scrape(), /^flotilla_gateway_worker_utilization_ratio (?!0$)/m);
  t.regex(await scrape(), /^flotilla_send_duration_seconds_count\{result="done"\} 1$/m);

  process.kill(Number(/"workerPid":(\d+)/.exec(lines.join(''))?.[1]), 'SIGKILL');
  await shows('flotilla_gateway_worker_restarts_total 1');
  const after = await scrape();
  t.regex(after, /^flotilla_protocol_connections\{protocol="stomp"\} 0$/m);
  t.regex(after, /^flotilla_protocol_messages_received_total\{protocol="stomp"\} 1$/m);
  t.regex((await flotilla.admin.broker('a')).notices?.join() ?? '', /workers-restarting\.md/);
});
