import { loadSync } from '@grpc/proto-loader';
import test from 'ava';
import { z } from 'zod';
import * as fields from '../../src/model/message/fields.ts';
import { asset } from '../../src/proto/loader.ts';

const schema = loadSync('apache/rocketmq/v2/definition.proto', { includeDirs: [asset('proto')] });
const field = z.object({ name: z.string(), number: z.number(), type: z.string() });
const message = z.object({ type: z.object({ field: z.array(field) }) });

function tagsOf(name: string): Record<string, number> {
  const tag = ({ number, type }: z.infer<typeof field>): number =>
    number * 8 + (/INT|ENUM/.test(type) ? 0 : 2);
  return Object.fromEntries(message.parse(schema[name]).type.field.map((one) => [one.name, tag(one)]));
}

test('the field table of a stored message matches the .proto file', (t) => {
  const { classic, mqtt, jms, jmsGroup, recipient, ...standard } = fields.messageTag;
  const numbers = [classic, mqtt, jms, jmsGroup, recipient, ...Object.values(standard)].map(
    (tag) => tag >> 3,
  );
  t.is(new Set(numbers).size, numbers.length);
  const tables = {
    'apache.rocketmq.v2.Message': standard,
    'apache.rocketmq.v2.SystemProperties': fields.systemTag,
    'apache.rocketmq.v2.Resource': fields.resourceTag,
    'apache.rocketmq.v2.DeadLetterQueue': fields.deadLetterQueueTag,
    'apache.rocketmq.v2.Digest': fields.digestTag,
    'google.protobuf.Timestamp': fields.timeTag,
  };
  for (const [name, table] of Object.entries(tables)) t.deepEqual(tagsOf(name), table, name);
});
