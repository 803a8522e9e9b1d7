import test from 'ava';
import { encodeAckResponse } from '../../src/fronts/rocketmq5/receive/ack-response.ts';
import { okStatus } from '../../src/fronts/rocketmq5/status.ts';
import { assert } from '../../src/errors/flotilla-error.ts';
import { loadService } from '../../src/proto/loader.ts';
import * as fc from '../support/fast-check.ts';

const { AckMessage } = loadService('apache/rocketmq/v2/service.proto', 'apache.rocketmq.v2.MessagingService');
const status = fc.oneof(
  fc.constant(okStatus),
  fc.record({ code: fc.constantFrom(40_000, 40_014, 50_001), message: fc.string({ unit: 'grapheme' }) }),
);
const entry = fc.record({ messageId: fc.string(), receiptHandle: fc.string({ unit: 'grapheme' }), status });

test('the acknowledgement response is encoded as the schema specifies', (t) => {
  assert(AckMessage !== undefined, 'the schema has the RPC');
  fc.assert(
    fc.property(fc.record({ status, entries: fc.array(entry) }), (response) => {
      t.deepEqual(encodeAckResponse(response), AckMessage.responseSerialize(response));
    }),
  );
  t.deepEqual(encodeAckResponse({ status: okStatus }), AckMessage.responseSerialize({ status: okStatus }));
});
