import test from 'ava';
import { rawRequest } from '../../../src/classic-client/request.ts';
import { pullMessages } from '../../../src/classic-client/requests/consume.ts';
import { sendMessage } from '../../../src/classic-client/requests/produce.ts';
import { getRoute } from '../../../src/classic-client/requests/routes.ts';
import { permissions, requestCodes as codes } from '../../../src/proto/remoting/codes.ts';
import { within } from '../../support/wait.ts';
import { fill, status } from './admin-support.ts';
import { secretKey, startBroker } from './support.ts';

const broker = await startBroker({ isSecure: true });
const peer = broker.peer();
const wipe = (brokerName = 'g0') => rawRequest(codes.wipeWritePermOfBroker, { brokerName });

test('wipeWritePerm on the only broker group stops producers but not consumers, until addWritePerm', async (t) => {
  const queue = { topic: 'orders', queueId: 0 };
  const send = status(sendMessage({ producerGroup: 'p', ...queue }, { body: Buffer.from('m') }));
  await fill(peer, 'orders');
  await peer.call(wipe());
  t.like(await peer.call(wipe()), { code: 0, fields: { wipeTopicCount: '2' } });
  const isRouted = async () =>
    (await peer.call(getRoute('orders')))?.queueDatas[0]?.perm === permissions.read;
  await within(30_000, isRouted, 'the route is read-only');
  await t.throwsAsync(broker.flotilla.admin.createTopic({ name: 'new', brokerGroups: 'all' }), {
    code: 'CHANGE_REFUSED',
  });
  t.regex(await peer.call(send), /^16 TOPIC_FORBIDDEN.*flotilla cluster undrain g0/);
  await t.throwsAsync(broker.flotilla.send('orders', 'm'), { code: 'TOPIC_FORBIDDEN' });
  t.is((await peer.call(pullMessages('billing', queue, { offset: 0 }))).messages.length, 3);
  t.like(await peer.call(rawRequest(codes.addWritePermOfBroker, { brokerName: 'g0' })), {
    fields: { addTopicCount: '2' },
  });
  t.is(await peer.call(send), '0');
});

test('wipeWritePerm requires an administrator and an existing broker group', async (t) => {
  await broker.flotilla.admin.users.set({ name: 'app', secretKey });
  t.regex(
    await broker.peer({ credentials: { accessKey: 'app', secretKey } }).call(status(wipe())),
    /^16 FORBIDDEN/,
  );
  t.regex(await peer.call(status(wipe('broker-a'))), /the broker groups are g0/);
});
