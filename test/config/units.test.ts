import test from 'ava';
import { durationMs } from '../../src/client/admin/retry-list.ts';
import { formatBytes, formatDuration, parseBytes, parseDuration } from '../../src/model/unit-syntax.ts';
import { assert, nat, property } from '../support/fast-check.ts';

test('durations and sizes have a unit', (t) => {
  t.is(parseDuration('250ms'), 250);
  t.is(parseDuration('1.5s'), 1500);
  t.is(parseDuration('2h'), 7_200_000);
  t.is(parseDuration('2.01s'), 2010);
  t.is(parseDuration('1.1h'), 3_960_000);
  t.is(parseBytes('1.1MiB'), 1_153_434);
  t.is(parseBytes('16MiB'), 16 * 2 ** 20);
  t.is(parseBytes('512B'), 512);
});

test('the units of Kubernetes, Go and plain English are accepted', (t) => {
  const durations = {
    '1h30m': 5_400_000,
    '1h 30min': 5_400_000,
    '1m500ms': 60_500,
    '1w': 604_800_000,
    '2 days': 172_800_000,
  };
  for (const [text, value] of Object.entries(durations)) t.is(parseDuration(text), value, text);
  const sizes = { '150Gi': 150 * 2 ** 30, '40GB': 40e9, '1.5G': 1.5e9, '16 mib': 2 ** 24, '500kb': 500_000 };
  for (const [text, value] of Object.entries(sizes)) t.is(parseBytes(text), value, text);
});

test('the SDK accepts the same durations', (t) => {
  t.deepEqual(['1h30m', '1.5ms', '30', '0s'].map(durationMs), [5_400_000, 2, undefined, undefined]);
});

test('other durations and sizes are malformed', (t) => {
  for (const text of [
    '',
    '5',
    's',
    '-1s',
    '1 month',
    '1M',
    '1h30',
    '1s 5s',
    '30s1m',
    '1,5h',
    '1e3s',
    '0.5ms',
    'NaNs',
    '99999999999d',
  ]) {
    t.is(parseDuration(text), undefined, text);
  }
  for (const text of ['512m', '1Gb', '0.1B', '1GiB1MiB', '1,5GB', '1e9B'])
    t.is(parseBytes(text), undefined, text);
});

test('a formatted value parses back', (t) => {
  const natural = nat({ max: 2 ** 40 });
  assert(property(natural, (value) => parseDuration(formatDuration(value)) === value));
  assert(property(natural, (value) => parseBytes(formatBytes(value)) === value));
  t.pass();
});
