import test from 'ava';
import { Reader, Writer } from '../../../src/bytes/bytes.ts';
import { sendToQueue } from '../../../src/gateway/operations/classic-queues.ts';
import type { AnyOperation } from '../../../src/gateway/operations/operation.ts';
import { send } from '../../../src/gateway/operations/send.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import { sendGroup } from '../../store/support.ts';

const plain = { ...sendGroup({ id: 'm' }), brokerGroup: 'g0', checksIds: true };
const timed = { ...plain, timeoutMs: 2500, holdMs: 2000 };

function encode(operation: AnyOperation, request: unknown, format: number): Buffer {
  const writer = new Writer();
  operation.request.write(writer, request, format);
  return writer.finish();
}

const operations: readonly AnyOperation[] = [send, sendToQueue];
for (const operation of operations)
  test(`${operation.name} forwards the remaining timeout, but not to an older leader`, (t) => {
    const bytes = encode(operation, operation.forRetry?.(timed, 1000), dataFormats.sendTimeouts);
    t.like(operation.request.read(new Reader(bytes), 'g0'), {
      topic: 'orders',
      timeoutMs: 1500,
      holdMs: 1000,
    });
    const older = dataFormats.sendTimeouts - 1;
    t.deepEqual(encode(operation, timed, older), encode(operation, plain, older));
  });
