import test, { type ExecutionContext } from 'ava';
import type { IConnectPacket } from 'mqtt-packet';
import { RawClient } from '../mqtt/raw-client.ts';
import { password, startWithGuest, type GuestBroker } from './users.ts';

const notAuthorized = 0x87;
const persistent = { clientId: 'device', clean: false, properties: { sessionExpiryInterval: 600 } };

interface Connected {
  readonly client: RawClient;
  readonly code: number | undefined;
}

async function start(
  t: ExecutionContext,
): Promise<
  GuestBroker & { connect: (username: string, fields?: Partial<IConnectPacket>) => Promise<Connected> }
> {
  const broker = await startWithGuest(t, { mqtt: true });
  return {
    ...broker,
    async connect(username, fields) {
      const client = new RawClient(t, broker.mqttAddress);
      const { reasonCode } = await client.connect({ username, password: Buffer.from(password), ...fields });
      return { client, code: reasonCode };
    },
  };
}

/** Publishes a retained message to each name, and returns the reason codes. */
async function publish({ client }: Connected, ...names: string[]): Promise<unknown[]> {
  const codes: unknown[] = [];
  for (const topic of names) {
    client.send({ cmd: 'publish', topic, payload: 'x', qos: 1, messageId: 1, dup: false, retain: true });
    codes.push((await client.next('puback')).reasonCode);
  }
  return codes;
}

async function subscribe({ client }: Connected, ...filters: string[]): Promise<unknown[]> {
  client.send({ cmd: 'subscribe', messageId: 1, subscriptions: filters.map((topic) => ({ topic, qos: 1 })) });
  return (await client.next('suback')).granted;
}

async function nextName({ client }: Connected): Promise<string> {
  return (await client.next('publish')).topic;
}

test.serial('MQTT checks each publish and each will before it stores them', async (t) => {
  const { connect, allow, deny } = await start(t);
  await allow('pub', 'mqtt', 'own/*');
  const [guest, observer] = [await connect('guest'), await connect('root')];
  await subscribe(observer, '#');
  t.is((await connect('guest', { will: { topic: 'other/will', payload: 'x' } })).code, notAuthorized);
  t.is((await connect('guest', { will: { topic: 'own/will', payload: 'x' } })).code, 0);
  t.deepEqual(await publish(guest, 'other/a', 'own/a'), [notAuthorized, 0]);
  await deny('pub', 'mqtt', 'own/a');
  t.deepEqual(await publish(guest, 'own/a', 'own/b'), [notAuthorized, 0]);
  t.deepEqual([await nextName(observer), await nextName(observer)], ['own/a', 'own/b']);
});

test.serial('MQTT checks each filter, and creates no consumer group for a refused one', async (t) => {
  const { connect, allow, flotilla } = await start(t);
  await allow('sub', 'mqtt', 'own/*');
  const codes = await subscribe(await connect('guest'), '#', '$share/s/other/#', 'own/#', '$share/s/own/#');
  t.deepEqual(codes, [notAuthorized, notAuthorized, 1, 1]);
  t.is((await flotilla.admin.groups()).length, 1);
});

test.serial('MQTT checks each live, shared and retained delivery against the current rules', async (t) => {
  const { connect, allow, deny } = await start(t);
  await allow('sub', 'mqtt', 'own/*');
  const [live, shared, retained] = await Promise.all([connect('guest'), connect('guest'), connect('guest')]);
  await subscribe(live, 'own/#');
  await subscribe(shared, '$share/s/own/#');
  await deny('sub', 'mqtt', 'own/a');
  await publish(await connect('root'), 'own/a', 'own/b');
  await subscribe(retained, 'own/#');
  t.deepEqual(await Promise.all([live, shared, retained].map(nextName)), ['own/b', 'own/b', 'own/b']);
});

test.serial('MQTT checks the unacknowledged messages and the backlog of a resumed session', async (t) => {
  const { connect, allow, deny } = await start(t);
  await allow('sub', 'mqtt', 'own/*');
  const [guest, publisher] = [await connect('guest', persistent), await connect('root')];
  await subscribe(guest, 'own/#');
  await publish(publisher, 'own/a');
  t.is(await nextName(guest), 'own/a');
  guest.client.send({ cmd: 'disconnect' });
  await guest.client.closed();
  await publish(publisher, 'own/a', 'own/b');
  await deny('sub', 'mqtt', 'own/a');
  t.is(await nextName(await connect('guest', persistent)), 'own/b');
});

test.serial("MQTT lets no user resume or replace another user's session", async (t) => {
  const { connect, allow } = await start(t);
  t.is(
    (await connect('guest', persistent)).code,
    notAuthorized,
    'a user without rights gets no session at all',
  );
  await allow('pub', 'mqtt', '*');
  const owner = await connect('root', persistent);
  for (const clean of [false, true])
    t.is((await connect('guest', { ...persistent, clean })).code, notAuthorized);
  t.deepEqual(await publish(owner, 'a'), [0]);
});

test.serial(
  'MQTT accepts a health check from a user without rules, and stores no session for it',
  async (t) => {
    const { connect, allow, flotilla } = await start(t);
    const owner = await connect('root', persistent);
    const probe = await connect('guest', { clientId: 'probe' });
    t.is(probe.code, 0);
    t.deepEqual([await subscribe(probe, 'a'), await publish(probe, 'a')], [[notAuthorized], [notAuthorized]]);
    t.is((await flotilla.admin.mqtt.sessions()).connected, 1);
    await connect('guest', { clientId: persistent.clientId });
    t.deepEqual(await publish(owner, 'a'), [0]);
    await allow('pub', 'mqtt', '*');
    t.is((await probe.client.next('disconnect')).reasonCode, 0x80);
    t.deepEqual(await publish(await connect('guest', { clientId: 'probe' }), 'a'), [0]);
  },
);
