import test from 'ava';
import { rawRequest } from '../../../src/classic-client/request.ts';
import { getMaxOffset } from '../../../src/classic-client/requests/consume.ts';
import { sendMessage } from '../../../src/classic-client/requests/produce.ts';
import { peekSend } from '../../../src/fronts/remoting/produce/incoming.ts';
import { requestCodes } from '../../../src/proto/remoting/codes.ts';
import { startBroker } from './support.ts';

test('a send that the broker cannot start in time is not stored, and its outcome is unknown', async (t) => {
  const { peer, gatewayClock } = await startBroker({}, t);
  const { call } = peer();
  const queue = { topic: 'ready', queueId: 0 };
  const send = sendMessage({ producerGroup: 'p', ...queue }, { body: Buffer.from('hello') });
  const monotonicMs = gatewayClock.monotonicMs.bind(gatewayClock);
  let [stallMs, stalledMs] = [1600, 0];
  gatewayClock.monotonicMs = () => monotonicMs() + (stalledMs += stallMs);
  const { remark } = await call(rawRequest(send.code, send.fields, send.body));
  stallMs = 0;
  t.regex(remark, /^OUTCOME_UNKNOWN: the server cannot keep up/u);
  t.is(await call(getMaxOffset(queue)), 0);
  await peer().call(send);
  t.is(await call(getMaxOffset(queue)), 1);
});

test('one-way sends and the retries of consumers are never dropped', (t) => {
  const send = { code: requestCodes.sendMessageV2, fields: { b: 'orders', g: '7' }, isOneWay: false };
  t.deepEqual(peekSend(send), { topic: 'orders', bornMs: 7 });
  t.is(peekSend({ ...send, isOneWay: true }), undefined);
  t.is(peekSend({ ...send, fields: { b: '%RETRY%billing' } }), undefined);
});
