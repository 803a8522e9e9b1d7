import { hash } from 'node:crypto';
import { isIP, Socket } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import test from 'ava';
import { readHead } from '../../src/net/connection-head.ts';
import { parseProxyHeader } from '../../src/net/proxy-protocol.ts';
import { isSubnet, subnetMatcher } from '../../src/net/subnets.ts';
import { seed } from '../support/seed.ts';

const text = (fields: string): Buffer => Buffer.from(`PROXY ${fields}\r\n`);
const binary = (hex: string): Buffer =>
  Buffer.from(`0d0a0d0a000d0a515549540a${hex.replaceAll(' ', '')}`, 'hex');
const ipv6 = '20010db8000000000000000000000007';

/** Each header, and the address that its socket reports if the proxy is 192.0.2.1:9. */
const headers = [
  [text('TCP4 203.0.113.7 192.0.2.1 4000 1883'), '203.0.113.7:4000'],
  [text('TCP6 2001:db8::7 ::1 4000 1883'), '2001:db8::7:4000'],
  [text('TCP4 203.0.113.7 192.0.2.1 0 0'), '203.0.113.7:9'],
  [text('TCP4 127.0.0.1 127.0.0.1 4000 1883'), '192.0.2.1:9'],
  [text('UNKNOWN'), '192.0.2.1:9'],
  [binary('21 11 000c cb007107 c0000201 0fa0 075b'), '203.0.113.7:4000'],
  [binary('21 11 0011 cb007107 c0000201 0fa0 075b 0400020000'), '203.0.113.7:4000'],
  [binary(`21 21 0024 ${ipv6} ${ipv6} 0fa0 075b`), '2001:db8::7:4000'],
  [binary('20 11 000c cb007107 c0000201 0fa0 075b'), '192.0.2.1:9'],
  [binary('20 00 0000'), '192.0.2.1:9'],
  [Buffer.alloc(0), '192.0.2.1:9'],
] as const;

test("a header sets the address and leaves the client's bytes, wherever the input is split", async (t) => {
  for (const [header, address] of headers) {
    const input = Buffer.concat([header, Buffer.from('PRI *')]);
    for (let split = 1; split <= input.length; split += 1) {
      const socket = Object.defineProperties(new Socket(), {
        remoteAddress: { value: '192.0.2.1', configurable: true },
        remotePort: { value: 9, configurable: true },
      });
      const head = new Promise((onHead, onRejected) => readHead(socket, true, { onHead, onRejected }));
      socket.push(input.subarray(0, split));
      await setImmediate();
      socket.push(input.subarray(split));
      await head;
      t.is(`${socket.remoteAddress}:${socket.remotePort} ${String(socket.read(5))}`, `${address} PRI *`);
    }
  }
});

test('malformed headers are recognized', (t) => {
  for (const header of [
    text('TCP4 example.com 192.0.2.1 1 2'),
    text('TCP4 203.0.113.7 192.0.2.1 65536 2'),
    text('TCP4 203.0.113.7 192.0.2.1 1'),
    text('UDP4 203.0.113.7 192.0.2.1 1 2'),
    text(`UNKNOWN ${'x'.repeat(100)}`),
    binary('31 11 0000'),
    binary('21 41 0000'),
    binary('21 21 000c cb007107 c0000201 0fa0 075b'),
  ])
    t.is(parseProxyHeader(header).kind, 'malformed', header.toString('latin1'));
});

test('a damaged header never throws, and never yields an invalid address', (t) => {
  t.log(`seed ${seed}`);
  for (let round = 0; round < 1000; round += 1)
    for (const [header] of headers) {
      const random = hash('md5', `${seed} ${round}`, 'buffer');
      const input = Buffer.concat([header, random]).subarray(0, 1 + random.readUInt8(0));
      for (const at of [1, 3]) input[random.readUInt8(at) % input.length] = random.readUInt8(at + 1);
      const result = parseProxyHeader(input);
      if (result.kind === 'complete')
        t.true(result.bytes <= input.length && isIP(result.source?.host ?? '::') !== 0);
    }
});

test('subnets are addresses or CIDR ranges, and match IPv4 clients of a dual-stack port', (t) => {
  const valid = ['10.0.0.0/24', '192.0.2.1', '2001:db8::/64'];
  t.deepEqual([...valid, 'lb', '10.0.0.0/33', '10.0.0.0/', '10.0.0.1:80'].filter(isSubnet), valid);
  const inside = ['10.0.0.9', '::ffff:10.0.0.9', '192.0.2.1', '2001:db8::7'];
  t.deepEqual([...inside, '10.0.1.9', '192.0.2.2', '::1', ''].filter(subnetMatcher(valid)), inside);
});
