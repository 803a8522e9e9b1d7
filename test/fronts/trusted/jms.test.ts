import test, { type ExecutionContext } from 'ava';
import { within } from '../../support/wait.ts';
import { conditionOf, Inbox, open } from '../amqp/rhea-client.ts';
import { StompClient } from '../stomp/client.ts';
import { amqp, stomp, type JmsClient, type JmsProtocol } from './jms-clients.ts';
import { password, startWithGuest, type GuestBroker } from './users.ts';

const temporary = { source: { address: '', dynamic: true }, credit_window: 0 };

async function start(
  t: ExecutionContext,
  { client }: JmsProtocol,
): Promise<GuestBroker & Record<'guest' | 'root', JmsClient>> {
  const broker = await startWithGuest(t, { amqp: true, stomp: true, sets: ['createTopicsOnUse=true'] });
  for (const name of ['news', 'salaries']) await broker.flotilla.admin.createTopic({ name, queues: 1 });
  return { ...broker, guest: client(t, broker, 'guest'), root: client(t, broker, 'root') };
}

for (const protocol of [amqp, stomp]) {
  const { name } = protocol;
  const { forbidden, invalid, notFound } = protocol.errors;

  test.serial(`${name} checks a subscriber when it subscribes and after each shared read`, async (t) => {
    const { guest, root, allow, deny } = await start(t, protocol);
    await allow('pub', 'topic', '*');
    t.is(await guest.subscribe('/topic/news'), forbidden);
    await allow('sub', 'topic', 'news');
    const publish = (): Promise<unknown> => root.send('/topic/news');
    t.is(await guest.receiveAfter('/topic/news', publish), 'delivered');
    t.is(
      await guest.receiveAfter('/topic/news', () => deny('sub', 'topic', 'news').then(publish)),
      forbidden,
    );
  });

  test.serial(`${name} checks both the requested and the stored subscription`, async (t) => {
    const { guest, root, allow } = await start(t, protocol);
    await allow('sub', 'topic', 'news');
    t.is(await guest.subscribe('/topic/news', 'daily'), forbidden, 'no right on the consumer group');
    t.not(await root.unsubscribe('daily'), 'accepted', 'the refused subscription was not stored');
    await allow('sub', 'group', 'jms-daily-*');
    t.is(await root.subscribe('/topic/salaries', 'daily'), 'accepted');
    t.is(await guest.subscribe('/topic/news', 'daily'), forbidden, 'no right on the stored topic');
    t.is(await guest.unsubscribe('daily'), forbidden);
    t.is(await root.unsubscribe('daily'), 'accepted');
    t.is(await guest.subscribe('/topic/news', 'daily'), 'accepted');
    t.is(await guest.unsubscribe('daily'), 'accepted');
    t.is(await root.subscribe('/topic/news', 'daily'), 'accepted');
    t.is(
      await guest.subscribe('/topic/news', 'daily'),
      forbidden,
      "rights do not open another user's subscription",
    );
    t.is(await guest.unsubscribe('daily'), forbidden);
  });

  test.serial(`${name} opens the front's own topic only for sends to a temporary destination`, async (t) => {
    const { guest, root, amqpAddress, allow } = await start(t, protocol);
    await allow('sub', 'topic', 'news');
    const owner = open(t, amqpAddress, { username: 'guest', password });
    const [replies, unrelated] = [await Inbox.open(owner, temporary), await Inbox.open(owner, temporary)];
    const address = `/queue/${replies.link.source.address}`;
    t.is(await guest.send('/topic/amqp'), invalid);
    t.is(await root.subscribe('/topic/amqp'), invalid);
    t.is(await guest.send(`${address}0`), notFound);
    t.is(await guest.send(address), 'accepted');
    for (const user of [guest, root]) t.is(await user.subscribe(address), forbidden);
    t.deepEqual([(await replies.drain()).length, (await unrelated.drain()).length], [1, 0]);
  });

  test.serial(`${name} creates a queue and its dead-letter topic with the documented rights`, async (t) => {
    const { guest, allow } = await start(t, protocol);
    await allow('pub', 'topic', 'jobs*');
    t.is(await guest.send('/queue/jobs'), forbidden);
    await allow('admin', 'topic', 'jobs');
    t.is(await guest.send('/queue/jobs'), 'accepted');
    t.is(await guest.subscribe('/topic/%DLQ%queue-jobs'), forbidden);
    await allow('sub', 'topic', '%DLQ%queue-jobs');
    t.is(await guest.subscribe('/topic/%DLQ%queue-jobs'), 'accepted');
  });
}

// STOMP clients cannot create temporary destinations.
test.serial('AMQP stops serving a temporary destination to a deleted user', async (t) => {
  const { root, flotilla, amqpAddress, allow } = await start(t, amqp);
  await allow('pub', 'topic', 'news');
  const owner = open(t, amqpAddress, { username: 'guest', password });
  const { link } = await Inbox.open(owner, { ...temporary, credit_window: 1 });
  link.on('message', () => t.fail('the message was delivered'));
  await flotilla.admin.users.delete('guest');
  await root.send(link.source.address);
  await within(60_000, () => owner.error !== undefined, 'the broker closes the connection');
  t.is(conditionOf(owner.error), amqp.errors.forbidden);
  t.is(await root.send(link.source.address), amqp.errors.notFound);
});

test.serial("a deleted user's durable subscription passes to the next user with its backlog", async (t) => {
  const { guest, root, allow, flotilla, stompAddress } = await start(t, stomp);
  for (const resource of ['topic', 'group'] as const) await allow('sub', resource, '*');
  t.is(await guest.subscribe('/topic/news', 'daily'), 'accepted');
  t.is(await root.send('/topic/news'), 'accepted');
  const resume = async (): Promise<StompClient> => {
    const client = await StompClient.connect(t, stompAddress, {
      login: 'root',
      passcode: password,
      'client-id': 'app',
    });
    client.send('SUBSCRIBE', { destination: '/topic/news', id: 1, 'durable-subscription-name': 'daily' });
    await within(60_000, () => client.frames.length > 0, 'a message or an error arrives');
    return client;
  };
  const { frames, stream } = await resume();
  t.is(frames[0]?.['error-code'], stomp.errors.forbidden);
  t.regex(JSON.stringify(frames), /delete that user to resume it/);
  await within(60_000, () => stream.destroyed, 'the connection closes');
  await flotilla.admin.users.delete('guest');
  t.like((await resume()).frames, [{ command: 'MESSAGE' }]);
});

// STOMP clients cannot look up a subscription by its name.
test.serial("AMQP does not reveal a stored subscription's topic to a user without rights", async (t) => {
  const { root, amqpAddress } = await start(t, amqp);
  await root.subscribe('/topic/salaries', 'daily');
  const guest = open(t, amqpAddress, { username: 'guest', password, container_id: 'app' });
  const { link } = await Inbox.open(guest, { name: 'daily', credit_window: 0 });
  await within(60_000, () => link.error !== undefined, 'the link is refused');
  t.is(conditionOf(link.error), amqp.errors.forbidden);
  t.notRegex(JSON.stringify(link.error), /salaries/);
});
