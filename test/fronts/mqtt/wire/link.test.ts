import test from 'ava';
import { generate } from 'mqtt-packet';
import { limits } from '../../../../src/fronts/mqtt/wire/limits.ts';
import { reason } from '../../../../src/fronts/mqtt/wire/packets.ts';
import { acceptance, connectPacket, delivery, hex, MemoryLink, stored } from './memory-link.ts';

const ping = hex('c0 00');
const publish = hex('30 04 0001 61 00');
const denied = { code: reason.notAuthorized, text: 'denied' };

const violations: readonly (readonly [what: string, bytes: string, code: number])[] = [
  ['a PUBLISH that announces 256 MiB', '30 ffffff7f', reason.packetTooLarge],
  ['a SUBSCRIBE that announces 8 MiB', '82 ffffff03', reason.packetTooLarge],
  ['a PUBACK that announces 2 MiB', '40 ffff7f', reason.packetTooLarge],
  ['a length of 5 bytes', '30 80808080', reason.malformedPacket],
  ['a padded property length', '30 05 0001 61 8000', reason.malformedPacket],
  ['QoS 3', '36 06 0001 61 0001 00', reason.malformedPacket],
  ['DUP at QoS 0', '38 04 0001 61 00', reason.malformedPacket],
  ['packet id 0', '32 06 0001 61 0000 00', reason.protocolError],
  ['a name longer than its packet', '30 03 0009 61', reason.malformedPacket],
  ['invalid UTF-8', '30 06 0003 eda080 00', reason.malformedPacket],
  ['a null character', '30 04 0001 00 00', reason.malformedPacket],
  ['a wildcard in a name', '30 04 0001 23 00', reason.topicNameInvalid],
  ['an empty name', '30 03 0000 00', reason.protocolError],
  ['an undefined alias', '30 06 0000 03 230001', reason.protocolError],
  ['alias 0', '30 07 0001 61 03 230000', reason.topicAliasInvalid],
  ['alias 65', '30 07 0001 61 03 230041', reason.topicAliasInvalid],
  ['a repeated property', '30 08 0001 61 04 0100 0100', reason.protocolError],
  ['a property of another packet', '30 06 0001 61 02 0b01', reason.malformedPacket],
  ['a property longer than its list', '30 09 0001 61 02 0200 000000', reason.malformedPacket],
  ['a wildcard in a response topic', '30 08 0001 61 04 08000123', reason.protocolError],
  ['wrong flags of PUBREL', '60 02 0001', reason.malformedPacket],
  ['a SUBSCRIBE without filters', '82 03 0001 00', reason.protocolError],
  ['a reserved subscription option', '82 07 0001 00 0001 61 40', reason.malformedPacket],
  ['retain handling 3', '82 07 0001 00 0001 61 30', reason.protocolError],
  ['No Local on a shared subscription', '82 10 0001 00 000a 2473686172652f672f61 04', reason.protocolError],
  ['50,001 filters', `a2 f69309 0001 00 ${'000161'.repeat(50_001)}`, reason.quotaExceeded],
  ['a PINGREQ with a body', 'c0 01 00', reason.malformedPacket],
  ['a second CONNECT', connectPacket(5).toString('hex'), reason.protocolError],
  ['AUTH', 'f0 00', reason.protocolError],
];

for (const [what, bytes, reasonCode] of violations)
  test(`${what} closes the connection with a reason code`, async (t) => {
    const memory = await MemoryLink.open(5);
    await memory.send(hex(bytes));
    t.like(await memory.responses(), [{ cmd: 'disconnect', reasonCode }]);
    t.like(memory.closes, [{ code: reasonCode }]);
    t.deepEqual(memory.packets, []);
  });

const refusals: readonly (readonly [what: string, bytes: Buffer, response: RegExp])[] = [
  [
    'level 3 under the protocol name of MQTT 3.1.1',
    generate({ cmd: 'connect', protocolId: 'MQTT', protocolVersion: 3, clientId: 'c' }),
    /^20020001$/,
  ],
  ['an unknown level', hex('10 0d 0004 4d515454 06 02 0000 0001 63'), /^20020001$/],
  ['another protocol', hex('10 0d 0004 48545450 04 02 0000 0001 63'), /^$/],
  ['a PUBLISH before CONNECT', publish, /^$/],
  ['a reserved flag', hex('10 0e 0004 4d515454 05 03 0000 00 0001 63'), /^20..0081/],
  ['a will QoS without a will', hex('10 0d 0004 4d515454 04 0a 0000 0001 63'), /^$/],
  ['a CONNECT that announces 2 MiB', hex('10 ffff7f 0004 4d515454 05 02 00'), /^20..0095/],
  ['enhanced authentication', connectPacket(5, { properties: { authenticationMethod: 'x' } }), /^20..008c/],
  ['a Receive Maximum of 0', connectPacket(5, { properties: { receiveMaximum: 0 } }), /^20..0082/],
];

for (const [what, bytes, response] of refusals)
  test(`${what} is refused`, async (t) => {
    const memory = new MemoryLink();
    await memory.send(bytes);
    t.regex(Buffer.concat(memory.written).toString('hex'), response);
    t.true(memory.stream.writableEnded);
    t.deepEqual(memory.packets, []);
  });

test('a refusal uses the codes of the protocol version', async (t) => {
  const shutdown = { code: reason.serverShuttingDown, text: 'bye' };
  for (const [version, problem, connack] of [
    [4, denied, { returnCode: 5 }],
    [4, shutdown, { returnCode: 3 }],
    [5, shutdown, { reasonCode: reason.serverUnavailable, properties: { reasonString: 'bye' } }],
  ] as const) {
    const memory = new MemoryLink();
    await memory.send(connectPacket(version), publish);
    memory.link.close(problem);
    t.like(await memory.responses(), [connack]);
    t.is(memory.packets.length, 1);
  }
});

test('CONNACK announces the limits, and a will keeps its properties', async (t) => {
  const memory = new MemoryLink();
  const properties = { willDelayInterval: 5, contentType: 'x', messageExpiryInterval: 9 };
  await memory.send(
    connectPacket(5, { will: { topic: 'w', payload: 'gone', qos: 2, retain: true, properties } }),
  );
  const will = {
    name: 'w',
    qos: 2,
    retain: true,
    delaySeconds: 5,
    expirySeconds: 9,
    properties: hex('03 0001 78'),
  };
  t.like(memory.packets, [{ will, receiveMaximum: 65_535, sessionExpirySeconds: 0 }]);
  memory.link.accept({ isSessionPresent: true, assignedClientId: 'id', sessionExpirySeconds: 0 });
  const announced = { receiveMaximum: 256, topicAliasMaximum: 64, maximumPacketSize: limits.publishBytes };
  t.like(await memory.responses(), [
    {
      sessionPresent: true,
      properties: { ...announced, assignedClientIdentifier: 'id', sessionExpiryInterval: 0 },
    },
  ]);
});

test('aliases are resolved, and forwarded properties keep their order', async (t) => {
  const memory = await MemoryLink.open(5);
  await memory.send(hex('33 1c 0001 61 0009 15 26000162 0000 230001 26000161 000131 0200000003 78'));
  await memory.send(hex('30 06 0000 03 230001'));
  const properties = hex('26000162 0000 26000161 000131');
  t.like(memory.packets, [
    { name: 'a', id: 9, qos: 1, retain: true, expirySeconds: 3, properties, payload: hex('78') },
    { name: 'a', qos: 0, payload: hex('') },
  ]);
});

for (const version of [4, 5] as const)
  test(`messages of every size reach a client of level ${version} intact and in order`, async (t) => {
    const memory = await MemoryLink.open(version);
    const sizes = [
      0,
      1,
      118,
      119,
      120,
      121,
      8191,
      8192,
      3,
      16_380,
      ...Array<number>(40).fill(5000),
      2 << 20,
      1,
    ];
    const messages = sizes.map((size, index) =>
      stored({ name: `é${index}`, payload: Buffer.alloc(size, index) }),
    );
    for (const message of messages) memory.link.publish(message, delivery);
    const expected = messages.map(({ name, payload }) =>
      generate(
        { cmd: 'publish', topic: name, payload, qos: 1, messageId: 7, dup: false, retain: false },
        { protocolVersion: version },
      ),
    );
    // The link writes one slice per turn of the event loop.
    for (let turn = 0; turn < 100; turn += 1) await memory.send();
    t.true(Buffer.concat(memory.written).equals(Buffer.concat(expected)));
  });

test('a delivery has the remaining expiry, the subscription ids and the flags', async (t) => {
  const memory = await MemoryLink.open(5);
  const message = stored({
    expirySeconds: 100_000,
    storedMs: 1000,
    properties: hex('03 0001 78'),
  });
  memory.link.publish(message, {
    qos: 2,
    id: 300,
    isDuplicate: true,
    retain: true,
    subscriptionIds: [1, 20_000],
    sentMs: 60_001_000,
  });
  const [packet] = await memory.responses();
  const properties = { contentType: 'x', subscriptionIdentifier: [1, 20_000] };
  t.like(packet, { qos: 2, messageId: 300, dup: true, retain: true, properties });
  const remaining = packet?.cmd === 'publish' ? (packet.properties?.messageExpiryInterval ?? 0) : 0;
  t.is(remaining, 40_000);
});

test("nothing exceeds the client's Maximum Packet Size", async (t) => {
  const memory = await MemoryLink.open(5, { properties: { maximumPacketSize: 30 } });
  t.true(memory.link.publish(stored({ payload: Buffer.alloc(20) }), delivery));
  t.false(memory.link.publish(stored({ payload: Buffer.alloc(21) }), delivery));
  memory.link.acknowledge('puback', 1, { ...denied, text: 'x'.repeat(30) });
  const responses = await memory.responses();
  t.like(responses, [{ cmd: 'publish' }, { reasonCode: denied.code, properties: undefined }]);
});

test('MQTT 5 reports problems, with a text unless the client declines it', async (t) => {
  for (const requestProblemInformation of [true, false]) {
    const memory = await MemoryLink.open(5, { properties: { requestProblemInformation } });
    memory.link.acknowledge('pubrec', 1, denied);
    memory.link.acknowledge('pubcomp', 2, { ...denied, code: reason.packetIdNotFound });
    memory.link.respond('suback', 3, [1, denied]);
    memory.link.respond('unsuback', 4, [reason.noSubscriptionExisted, denied]);
    const properties = requestProblemInformation ? { reasonString: 'denied' } : undefined;
    t.like(await memory.responses(), [
      { cmd: 'pubrec', reasonCode: 0x87, properties },
      { cmd: 'pubcomp', reasonCode: 0x92, properties },
      { cmd: 'suback', granted: [1, 0x87], properties },
      { cmd: 'unsuback', granted: [0x11, 0x87], properties },
    ]);
  }
});

test('MQTT 3.1.1 gets a closed connection instead of a false PUBACK', async (t) => {
  const memory = await MemoryLink.open(4);
  memory.link.respond('suback', 1, [2, denied]);
  memory.link.respond('unsuback', 2, [0]);
  memory.link.acknowledge('pubrel', 3);
  memory.link.acknowledge('puback', 4, denied);
  memory.link.acknowledge('puback', 5);
  await memory.send();
  t.deepEqual(Buffer.concat(memory.written), hex('90 04 0001 02 80  b0 02 0002  62 02 0003'));
  t.deepEqual(memory.closes, [denied]);
});

test('the packets of a client that has already left wait for accept and resume', async (t) => {
  const memory = new MemoryLink();
  await memory.send(connectPacket(5), publish, hex('e0 00'), publish, null);
  memory.stream.destroy();
  memory.link.pause();
  memory.link.accept(acceptance);
  await memory.send();
  t.deepEqual([memory.packets.length, memory.closes], [1, []]);
  memory.link.resume();
  await memory.send();
  t.deepEqual(
    memory.packets.map(({ type }) => type),
    ['connect', 'publish', 'disconnect'],
  );
  t.deepEqual(memory.closes, [undefined]);
});

test('a paused link stops reading', async (t) => {
  const memory = await MemoryLink.open(5);
  memory.link.pause();
  await memory.send(Buffer.alloc(publish.length * 20_000, publish), publish);
  t.deepEqual([memory.packets.length, memory.stream.readableLength], [0, publish.length]);
  memory.link.resume();
  await memory.send();
  t.is(memory.packets.length, 20_001);
});

test('a client that does not read fills the link, and cannot pile up responses', async (t) => {
  const memory = await MemoryLink.open(5);
  memory.setReading(false);
  memory.link.publish(stored({ payload: Buffer.alloc(limits.unsentBytes) }), delivery);
  await memory.send(publish, Buffer.alloc(200_000, ping), publish);
  t.deepEqual(
    [memory.link.isFull, memory.stream.isPaused(), memory.drains, memory.packets.length],
    [true, true, 0, 1],
  );
  memory.setReading(true);
  for (let turn = 0; turn < 5; turn += 1) await memory.send();
  t.deepEqual([memory.link.isFull, memory.drains, memory.packets.length], [false, 1, 2]);
});

test('a silent client is disconnected after 1.5 keep-alive intervals, unless the link is paused', async (t) => {
  const memory = await MemoryLink.open(5, { keepalive: 10 });
  await memory.wait(15_000);
  await memory.send(ping);
  memory.link.pause();
  await memory.wait(60_000);
  memory.link.resume();
  await memory.wait(15_000);
  t.deepEqual(memory.closes, []);
  await memory.wait(500);
  t.like(await memory.responses(), [{ cmd: 'pingresp' }, { reasonCode: reason.keepAliveTimeout }]);
  await memory.wait(limits.lingerMs + 500);
  t.true(memory.stream.destroyed);
});

test('trickling bytes does not extend the time for CONNECT', async (t) => {
  const memory = new MemoryLink();
  await memory.wait(limits.connectMs);
  await memory.send(hex('10'));
  t.false(memory.stream.destroyed);
  await memory.wait(500);
  t.true(memory.stream.destroyed);
});

test('no timeout applies between CONNECT and its response', async (t) => {
  const memory = new MemoryLink();
  await memory.send(connectPacket(5, { keepalive: 1 }));
  t.false(memory.wire.isNew, 'a port that stops accepting keeps the connection');
  await memory.wait(2 * limits.connectMs);
  memory.link.accept(acceptance);
  await memory.wait(1500);
  t.deepEqual(memory.closes, []);
  await memory.wait(500);
  t.like(memory.closes, [{ code: reason.keepAliveTimeout }]);
});

test('a paused link responds to each PINGREQ once, ahead of the packets that wait', async (t) => {
  const memory = await MemoryLink.open(5);
  memory.link.pause();
  await memory.send(publish, ping, publish.subarray(0, 3));
  await memory.send(publish.subarray(3), ping);
  t.deepEqual([(await memory.responses()).length, memory.packets.length], [2, 0]);
  memory.link.resume();
  await memory.send();
  t.deepEqual([(await memory.responses()).length, memory.packets.length], [0, 2]);
  memory.link.pause();
  await memory.send(ping);
  t.like(await memory.responses(), [{ cmd: 'pingresp' }]);
});

test('a link that has no room to read a PINGREQ sends PINGRESP twice per keep-alive interval', async (t) => {
  const memory = await MemoryLink.open(5, { keepalive: 10 });
  memory.link.pause();
  await memory.wait(20_000);
  t.deepEqual(await memory.responses(), []);
  await memory.send(Buffer.alloc(publish.length * 20_000, publish), ping);
  await memory.wait(10_000);
  t.deepEqual(
    (await memory.responses()).map(({ cmd }) => cmd),
    ['pingresp', 'pingresp'],
  );
});

test('a paused link reports a waiting DISCONNECT only if it discards the will', async (t) => {
  for (const [bytes, isNormal] of [
    ['e0 00', true],
    ['e0 02 00 00', true],
    ['e0 01 04 e0 00', false],
  ] as const) {
    const memory = await MemoryLink.open(5);
    memory.link.pause();
    await memory.send(publish, hex(bytes));
    t.is(memory.link.hasPendingDisconnect, isNormal, bytes);
  }
});

test('a client that leaves before the CONNACK is dropped at once, unless it has sent more than CONNECT', async (t) => {
  const [abandoned, pipelined] = [new MemoryLink(), new MemoryLink()];
  await abandoned.send(connectPacket(5), null);
  await pipelined.send(connectPacket(5), publish, null);
  t.deepEqual([abandoned.closes, pipelined.closes], [[undefined], []]);
});
