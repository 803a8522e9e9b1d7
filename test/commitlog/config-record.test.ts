import test from 'ava';
import { decodeConfigRecord, encodeConfigRecord } from '../../src/commitlog/format/record.ts';
import type { GroupConfig } from '../../src/raft/core/types.ts';
import * as fc from '../support/fast-check.ts';

const text = fc.string({ minLength: 1, maxLength: 20 });
const drained = { mode: 'drained' } as const;
/** Only groups with a data format of their own have drained members. */
const configs: fc.Arbitrary<GroupConfig> = fc
  .record(
    {
      format: fc.integer({ min: 2, max: 9 }),
      version: fc.nat(),
      members: fc.array(
        fc.record({
          id: text,
          role: fc.constantFrom('voter' as const, 'learner' as const),
          diskId: fc.option(text, { nil: undefined }),
          address: fc.option(text, { nil: undefined }),
        }),
        { maxLength: 7 },
      ),
    },
    { requiredKeys: ['version', 'members'] },
  )
  .chain((config) =>
    fc.array(fc.boolean(), { minLength: 7, maxLength: 7 }).map((flags) => {
      if (config.format === undefined) return config;
      return {
        ...config,
        members: config.members.map((each, at) => ({ ...each, ...(flags[at] === true ? drained : {}) })),
      };
    }),
  );

test('a configuration round-trips, and re-encodes to the same bytes', (t) => {
  fc.assert(
    fc.property(configs, (config) => {
      const record = encodeConfigRecord(config);
      t.deepEqual(decodeConfigRecord(record), config);
      t.deepEqual(decodeConfigRecord(Buffer.concat([record, Buffer.from('the next record')])), config);
      t.deepEqual(encodeConfigRecord(decodeConfigRecord(record)), record);
    }),
  );
});

test('old records without addresses are read and written unchanged', (t) => {
  const old = Buffer.from(
    '20000000040000000100000000000000020000010061000001010062020064320000',
    'hex',
  ).subarray(0, 32);
  const config = decodeConfigRecord(old);
  t.deepEqual(config, {
    version: 1,
    members: [
      { id: 'a', role: 'voter', diskId: undefined, address: undefined },
      { id: 'b', role: 'learner', diskId: 'd2', address: undefined },
    ],
  });
  t.deepEqual(encodeConfigRecord(config), old);
});

test('R64 sites follow the modes, and a record without sites ends before them', (t) => {
  const a = { id: 'a', role: 'voter', diskId: 'd', address: undefined } as const;
  const plain: GroupConfig = { version: 1, format: 7, members: [a, { ...a, id: 'b' }] };
  const config: GroupConfig = { ...plain, members: [a, { ...a, id: 'b', site: 'dr' }] };
  const record = encodeConfigRecord(config);
  t.is(record.toString('hex', encodeConfigRecord(plain).length), '000000026472');
  t.deepEqual(decodeConfigRecord(Buffer.concat([record, Buffer.from('the next record')])), config);
});
