import test from 'ava';
import { rawRequest } from '../../../src/classic-client/request.ts';
import { getMaxOffset } from '../../../src/classic-client/requests/consume.ts';
import { sendMessage } from '../../../src/classic-client/requests/produce.ts';
import { peekSend } from '../../../src/fronts/remoting/produce/incoming.ts';
import { requestCodes } from '../../../src/proto/remoting/codes.ts';
import { maxFields } from '../../../src/proto/remoting/command.ts';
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

for (const encoding of ['json', 'binary'] as const)
  test(`a full line refuses two-way sends with a ${encoding} header undecoded, and the connection serves the rest`, async (t) => {
    const { peer, gatewayClock, flotilla } = await startBroker({}, t);
    await flotilla.admin.createTopic({ name: 'quiet', queues: 1 });
    const { call, oneWay } = peer({ encoding });
    const sendTo = (topic: string, extra = {}): ReturnType<typeof rawRequest> => {
      const { code, fields, body } = sendMessage(
        { producerGroup: 'p', topic, queueId: 0 },
        { body: Buffer.from('x') },
      );
      return rawRequest(code, { ...fields, g: '0', ...extra }, body);
    };
    const soon = gatewayClock.soon.bind(gatewayClock);
    /** Starts a turn that has no time left for sends, and returns the function that ends it. */
    const longTurn = async (): Promise<() => void> => {
      const held: (() => void)[] = [];
      gatewayClock.soon = (run) => void held.push(run);
      await call(sendTo('not a topic'));
      gatewayClock.soon = soon;
      gatewayClock.advance(20);
      return () => held.forEach((run) => run());
    };
    using _stopped = gatewayClock.runAt(0);
    let endTurn = await longTurn();
    const late = call(sendTo('ready'));
    await call(rawRequest(9999, {}));
    gatewayClock.advance(1600);
    endTurn();
    const { code, remark } = await late;

    endTurn = await longTurn();
    const accepted = [call(sendTo('ready')), call(sendTo('quiet')), call(sendTo('quiet'))];
    await oneWay(sendTo('ready'));
    const undecodable = Object.fromEntries(Array.from({ length: maxFields }, (_, n) => [`x${n}`, '']));
    const refused = [undecodable, undecodable, { 'unusual name': '' }].map((extra) =>
      call(sendTo('ready', extra)),
    );
    for (const response of await Promise.all(refused)) t.like(response, { code, remark, encoding });
    endTurn();
    for (const response of await Promise.all(accepted)) t.is(response.code, 0);
    t.is(await call(getMaxOffset({ topic: 'ready', queueId: 0 })), 2);
  });

test('one-way sends and the retries of consumers are never dropped', (t) => {
  const send = { code: requestCodes.sendMessageV2, fields: { b: 'orders', g: '7' }, isOneWay: false };
  t.deepEqual(peekSend(send), { topic: 'orders', bornMs: 7 });
  t.is(peekSend({ ...send, isOneWay: true }), undefined);
  t.is(peekSend({ ...send, fields: { b: '%RETRY%billing' } }), undefined);
});
