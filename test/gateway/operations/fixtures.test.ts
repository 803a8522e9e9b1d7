// Brokers of different releases exchange these bytes during a rolling upgrade, so a released fixture must never change.
// For a new operation or field, add a line with empty `bytes` to a file in `fixtures`, and copy the bytes from the failure.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { z } from 'zod';
import { Reader, Writer } from '../../../src/bytes/bytes.ts';
import { operationsByCode } from '../../../src/gateway/operations/by-code.ts';
import { root } from '../../tidy/sources.ts';

const fixture = z.strictObject({
  codec: z.string(),
  /** The data format of the leader that receives the request. */
  format: z.number().optional(),
  /** The value to encode. It is absent if only an older broker writes these bytes. */
  value: z.unknown().optional(),
  bytes: z.hex(),
  /** The decoded value, if it differs from `value`. */
  decoded: z.unknown().optional(),
});

/** A fixture writes a buffer as `0x` and hex digits, and an undefined list item as null. */
function revive(_key: string, value: unknown): unknown {
  if (Array.isArray(value)) return value.map((item: unknown) => item ?? undefined);
  return typeof value === 'string' && value.startsWith('0x') ? Buffer.from(value.slice(2), 'hex') : value;
}

/** Converts a value to plain JSON, in which an undefined field equals an absent one. */
function asJson(value: unknown): unknown {
  return JSON.parse(JSON.stringify(value));
}

const folder = join(root, 'test/gateway/operations/fixtures');
const fixtures = readdirSync(folder)
  .flatMap((file) => readFileSync(join(folder, file), 'utf8').trim().split('\n'))
  .map((line) => fixture.parse(JSON.parse(line, revive)));

test('every request and result has a fixture, and every fixture has an operation', (t) => {
  const names = [...operationsByCode.values()].flatMap(({ name }) => [`${name}.request`, `${name}.result`]);
  t.deepEqual([...new Set(fixtures.map(({ codec }) => codec))].sort(), names.sort());
});

for (const operation of operationsByCode.values())
  test(`${operation.name} writes and reads its recorded bytes`, (t) => {
    for (const side of ['request', 'result'] as const) {
      const recorded = fixtures.filter(({ codec }) => codec === `${operation.name}.${side}`);
      for (const { format, value, bytes, decoded = value } of recorded) {
        if (value !== undefined) {
          const writer = new Writer();
          operation[side].write(writer, value, format);
          t.is(writer.finish().toString('hex'), bytes, side);
        }
        const reader = new Reader(Buffer.from(bytes, 'hex'));
        t.deepEqual(asJson(operation[side].read(reader, 'g0')), asJson(decoded), `${side} ${bytes}`);
        t.is(reader.remaining, 0, `${side} ${bytes}`);
      }
    }
  });
