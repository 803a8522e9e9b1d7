import test from 'ava';
import protobuf from 'protobufjs';
import { asset, loadService } from '../../src/proto/loader.ts';
import { choices, encodeSomehow } from '../support/legal-encodings.ts';
import * as fc from '../support/fast-check.ts';
import { seed } from '../support/seed.ts';

const root = new protobuf.Root();
root.resolvePath = (_origin, target) => asset(`proto/${target}`);
root.loadSync('apache/rocketmq/v2/service.proto');
const service = loadService('apache/rocketmq/v2/service.proto', 'apache.rocketmq.v2.MessagingService');

test.before((t) => t.log(`seed ${seed}`));

const name = fc.stringMatching(/^[a-z]{1,9}$/);
const resource = fc.record({ resourceNamespace: name, name });
const duration = fc.record({ seconds: fc.nat(), nanos: fc.nat() });
const endpoints = fc.record({
  scheme: fc.constantFrom(1, 2),
  addresses: fc.array(fc.record({ host: name, port: fc.nat(65_535) }), { minLength: 1, maxLength: 3 }),
});
const filterExpression = fc.record({ type: fc.constantFrom(1, 2), expression: name });

/** Requests with embedded messages, in each other and repeated. */
const requests = {
  ReceiveMessage: fc.record({
    group: resource,
    messageQueue: fc.record({
      topic: resource,
      id: fc.integer(),
      broker: fc.record({ name, id: fc.nat(), endpoints }),
      acceptMessageTypes: fc.array(fc.constantFrom(1, 2, 3), { minLength: 1, maxLength: 5 }),
    }),
    filterExpression,
    batchSize: fc.integer(),
    invisibleDuration: duration,
    longPollingTimeout: duration,
    attemptId: name,
  }),
  AckMessage: fc.record({
    group: resource,
    topic: resource,
    entries: fc.array(fc.record({ messageId: name, receiptHandle: name }), { minLength: 1, maxLength: 3 }),
  }),
  Telemetry: fc.record({
    settings: fc.record({
      clientType: fc.constantFrom(2, 3),
      accessPoint: endpoints,
      requestTimeout: duration,
      subscription: fc.record({
        group: resource,
        subscriptions: fc.array(fc.record({ topic: resource, expression: filterExpression }), {
          minLength: 1,
          maxLength: 3,
        }),
        longPollingTimeout: duration,
      }),
    }),
  }),
};

for (const rpc of ['ReceiveMessage', 'AckMessage', 'Telemetry'] as const)
  test(`${rpc}: a request is the same however protobuf lets it be written`, (t) => {
    const type = root.lookupType(rpc === 'Telemetry' ? 'TelemetryCommand' : `${rpc}Request`);
    const decode = service[rpc]?.requestDeserialize;
    const arbitrary: fc.Arbitrary<Parameters<typeof encodeSomehow>[1]> = requests[rpc];
    fc.assert(
      fc.property(arbitrary, choices, (object, choose) => {
        const referenceBytes = Buffer.from(type.encode(type.fromObject(object)).finish());
        t.deepEqual(decode?.(encodeSomehow(type, object, choose)), decode?.(referenceBytes));
      }),
      { seed, numRuns: 300 },
    );
  });
