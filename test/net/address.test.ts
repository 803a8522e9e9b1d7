import test from 'ava';
import {
  addressProblem,
  callProblem,
  isLoopback,
  joinAddress,
  splitAddress,
  usualSpelling,
} from '../../src/net/address.ts';

test('host and port are split and joined again', (t) => {
  const cases: readonly (readonly [string, string, number])[] = [
    ['127.0.0.1:9876', '127.0.0.1', 9876],
    ['broker-0.example.org:1', 'broker-0.example.org', 1],
    ['[::1]:9876', '::1', 9876],
    ['[::]:0', '::', 0],
    ['[::ffff:127.0.0.1]:65535', '::ffff:127.0.0.1', 65_535],
  ];
  for (const [address, host, port] of cases) {
    t.is(addressProblem(address), undefined, address);
    t.deepEqual(splitAddress(address), { host, port });
    t.is(joinAddress({ host, port }), address);
  }
});

test('an IPv6 address has one canonical form', (t) => {
  t.is(usualSpelling('[2001:DB8:0:0:0:0:0:1]:10911'), '[2001:db8::1]:10911');
  t.is(usualSpelling('[0:0:0:0:0:0:0:1]:1'), '[::1]:1');
  t.is(usualSpelling('Broker-0:1'), 'Broker-0:1');
  t.is(usualSpelling('127.0.0.1:1'), '127.0.0.1:1');
});

test('an invalid address is refused with the reason', (t) => {
  const cases: readonly (readonly [string, RegExp])[] = [
    ['', /^expected host:port$/],
    ['localhost', /^expected host:port$/],
    [':9876', /^expected host:port$/],
    ['host:', /^expected host:port$/],
    ['http://host:1', /^expected host:port$/],
    ['a,b:1', /^expected host:port$/],
    ['host:65536', /port above 65535/],
    ['[::1]:65536', /port above 65535/],
    ['[::1]', /^expected host:port$/],
    ['[host]:1', /"host" is not an IPv6 address/],
    ['[::1::]:1', /"::1::" is not an IPv6 address/],
    ['::1:9876', /in brackets, for example \[::1\]:9876/],
    ['::1', /in brackets/],
    ['2001:db8:0:0:0:0:0:1:9876', /in brackets/],
    ['2001:DB8::1:9876', /in brackets/],
    ['[fe80::1%eth0]:9876', /zone/],
    ['fe80::1%eth0:9876', /zone/],
  ];
  for (const [text, reason] of cases) t.regex(addressProblem(text) ?? 'no fault', reason, text);
});

test('a wildcard or port 0 cannot be dialed', (t) => {
  for (const host of ['0.0.0.0', '0', '0.0', '[::]', '[::0.0.0.0]', '[::ffff:0.0.0.0]'])
    t.regex(callProblem(usualSpelling(`${host}:1`)) ?? 'no fault', /is a wildcard address/, host);
  t.regex(callProblem('host:0') ?? 'no fault', /port 0/);
  for (const host of [
    '10.0.0.0',
    '127.0.0.1',
    '[::1]',
    '[2001:db8::]',
    '0.example.org',
    'b0',
    '[::ffff:10.0.0.0]',
  ])
    t.is(callProblem(usualSpelling(`${host}:10`)), undefined, host);
});

test('a loopback address is recognized in all its forms', (t) => {
  const own = [
    '127.0.0.1',
    '127.1.2.3',
    '[::1]',
    '[::ffff:127.0.0.1]',
    'localhost',
    'LOCALHOST',
    'a.localhost',
  ];
  for (const host of own) t.true(isLoopback(`${host}:1`), host);
  for (const host of ['10.0.0.1', '[::2]', 'localhost.example.org', '127.example.org', '0.0.0.0'])
    t.false(isLoopback(`${host}:1`), host);
});
