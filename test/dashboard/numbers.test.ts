import test from 'ava';
import { connect } from '../../src/client/index.ts';
import { done } from '../../src/errors/outcome.ts';
import { startGateway } from '../gateway/harness.ts';
import { startDashboard, wordsOf } from './support.ts';

test('amounts have commas; queue ids and offsets have none, and look like commands', async (t) => {
  await using gateway = await startGateway();
  const config = gateway.backend.addTopic('orders');
  const queues = [{ queueId: 1024, minOffset: 2000, maxOffset: 5000 }];
  gateway.backend.describeTopic = () => Promise.resolve(done({ config, pending: 0, expired: 0, queues }));
  await using pages = await startDashboard(gateway);
  t.regex(
    await (await pages.get('/topics/orders')).text(),
    /<code>1024<.*<code>2000<.*<code>5000<.*"number">3,000</,
  );
  t.regex(wordsOf(await (await pages.get('/topics/orders/change?queues=1000')).text()), /Queues 4 1,000 /);
});

test('found messages write their queue and offset in the same way', async (t) => {
  await using gateway = await startGateway();
  const { backend } = gateway;
  backend.addTopic('orders');
  await using flotilla = await connect({ addresses: [gateway.address] });
  await flotilla.send('orders', 'hello');
  backend.found = backend.storedIn('orders').map((record) => ({ record, next: { position: 1, passed: 0 } }));
  await using pages = await startDashboard(gateway);
  t.regex(
    await (await pages.get('/messages?topic=orders')).text(),
    /(<td class="number"><code>\d+<\/code><\/td>){2}/,
  );
});
