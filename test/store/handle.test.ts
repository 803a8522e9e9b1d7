import test from 'ava';
import { formatHandle, parseHandle, type ReceiptHandle } from '../../src/store/consumers/handle.ts';
import * as fc from '../support/fast-check.ts';

const number = fc.maxSafeNat();
const handles: fc.Arbitrary<ReceiptHandle> = fc.record({
  brokerGroup: fc.constantFrom('g0', 'g1', 'a.b', 'größe', '50%', '.'),
  queueId: number,
  offset: number,
  generation: number,
  deadlineMs: number,
});

test('a receipt handle round-trips', (t) => {
  t.is(
    formatHandle({
      brokerGroup: 'a.b',
      queueId: 3,
      offset: 40,
      generation: 0,
      deadlineMs: 1_790_000_000_000,
    }),
    '1.a%2Eb.3.14.0.mubbs7i8',
  );
  fc.assert(
    fc.property(fc.array(handles), (some) => {
      for (const handle of some) t.deepEqual(parseHandle(formatHandle(handle)), handle);
    }),
  );
});

test('an invalid receipt handle is rejected', (t) => {
  for (const text of [
    '',
    '1',
    '1.',
    '1.g0',
    '1.g0.',
    '2.g0.1.2.3.4',
    '11.g0.1.2.3.4',
    '1.g0.1.2.3',
    '1.g0.1.2.3.',
    '1.g0.1.2.3.4.',
    '1.g0.1.2.3.4.5',
    '1.g0.1..3.4',
    '1.g0.1.2.3.-4',
    '1.g0.1.2.3.4 ',
    '1.g0.1.2.3.A',
    '1.g0.1.2.3.{',
    '1.%.1.2.3.4',
    '1.g0.1.2.3.2gosa7pa2gw',
    '1.g0.1.2.3.000000000001',
  ])
    t.is(parseHandle(text), undefined, text);
  t.is(parseHandle('1.g0.1.2.3.2gosa7pa2gv')?.deadlineMs, Number.MAX_SAFE_INTEGER);
});
