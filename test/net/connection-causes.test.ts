import { Client, credentials, Server, status, type sendUnaryData } from '@grpc/grpc-js';
import test from 'ava';
import { connect } from '../../src/client/index.ts';
import { failureCause } from '../../src/net/channel.ts';
import { callCause, withoutEmptyNote } from '../../src/net/connection-causes.ts';
import { loadService } from '../../src/proto/loader.ts';
import { listenLocally } from '../support/listen-locally.ts';

const cause = 'connect ECONNREFUSED 127.0.0.1:9876';
const details = `No connection established. Last error: Error: ${cause}`;

test("gRPC's resolution note is removed only if it is empty", (t) => {
  t.is(withoutEmptyNote(`${details}. Resolution note: `), details);
  t.is(withoutEmptyNote(`${details}. Resolution note: no IPv6`), `${details}. Resolution note: no IPv6`);
  t.is(callCause(`${details}. Resolution note: `, false), cause);
});

test('a gRPC status without details still has a cause', (t) => {
  const client = new Client('127.0.0.1:1', credentials.createInsecure());
  t.teardown(() => client.close());
  t.is(failureCause(client, undefined), 'the response could not be read');
});

test("the reason for a failed send omits gRPC's empty resolution note", async (t) => {
  const server = new Server();
  t.teardown(() => server.forceShutdown());
  const definition = loadService('apache/rocketmq/v2/service.proto', 'apache.rocketmq.v2.MessagingService');
  const fail = (_: unknown, respond: sendUnaryData<never>): void =>
    respond({ code: status.UNAVAILABLE, details: `${details}. Resolution note: ` });
  server.addService(definition, { QueryRoute: fail, SendMessage: fail });
  const port = await listenLocally(server);
  const reasons: string[] = [];
  const repeated = ({ reason }: { reason: string }): void => {
    reasons.push(reason);
    server.removeService(definition);
  };
  await using flotilla = await connect({ addresses: `127.0.0.1:${port}`, hooks: { repeated }, wait: false });
  await t.throwsAsync(flotilla.send('orders', 'one'));
  t.is(reasons[0], `127.0.0.1:${port}: ${details}`);
});
