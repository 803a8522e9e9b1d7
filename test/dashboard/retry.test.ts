import test from 'ava';
import { startDashboardBroker, Visitor } from './visitor.ts';

test("the diagnosis offers to retry or dead-letter waiting messages, which needs the group's administrator", async (t) => {
  const { flotilla, adminAddress } = await startDashboardBroker(t, []);
  await flotilla.admin.createTopic({ name: 'jobs', queues: 1 });
  await flotilla.send('jobs', 'a');
  await using consumer = flotilla.consumer('jobs', { group: 'workers' });
  const fail = async (): Promise<void> => {
    const [message] = await consumer.receive({ waitMs: 30_000 });
    await message?.nack({ delayMs: 3_600_000 });
  };
  const logIn = async (accessKey: string): Promise<Visitor> => {
    const visitor = new Visitor(`http://${adminAddress}`);
    await visitor.post('/login', { accessKey, secretKey: 'a-secret-that-nobody-uses' });
    return visitor;
  };
  const waiting = async () => (await flotilla.admin.retryGroup({ group: 'workers', dryRun: true })).length;
  await fail();
  const operator = await logIn('operators');
  const { html } = await operator.get('/groups/workers');
  const linkTo = (text: string): string =>
    new RegExp(`href="([^"]+)">${text}<`).exec(html)?.[1]?.replaceAll('&amp;', '&') ?? '';
  t.regex((await operator.get(linkTo('Retry now'))).words, /makes 1 message due now/);
  await (await logIn('readers')).post(linkTo('Retry now'), {});
  t.is(await waiting(), 1);
  await operator.post(linkTo('Retry now'), {});
  t.is(await waiting(), 0);
  await fail();
  t.regex((await operator.post(linkTo('Dead-letter this message'), {})).words, /nothing was changed/);
  await operator.post(linkTo('Dead-letter this message'), { name: 'workers' });
  t.like(await flotilla.admin.deadLetters('workers'), [{ left: 1 }]);
});
