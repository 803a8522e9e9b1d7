// The entry point of the worker thread that makes an S3Store's requests.
import { parentPort, workerData } from 'node:worker_threads';
import { assert, FlotillaError, toError } from '../../errors/flotilla-error.ts';
import { DiagnosedError } from '../diagnosed-error.ts';
import type { S3Bucket } from './s3-bucket.ts';
import type { FromThread, Operation, ThreadStart, ToThread } from './messages.ts';

assert(parentPort !== null, 's3-thread must run in a worker thread');
const port = parentPort;
const given: unknown = workerData;
const running = new Map<number, AbortController>();
let loaded: Promise<S3Bucket> | undefined;

// On Node.js 20, the SDK would print a warning about its future releases. A thread has its own copy of the environment.
// oxlint-disable-next-line node/no-process-env -- the SDK has no option for this
process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] = 'true';

function isStart(value: unknown): value is ThreadStart {
  return typeof value === 'object' && value !== null && 'url' in value && 'access' in value;
}

async function load(): Promise<S3Bucket> {
  assert(isStart(given), 'the S3 thread has no settings');
  try {
    return new (await import('./s3-bucket.ts')).S3Bucket(given);
  } catch (thrown) {
    const error = toError(thrown);
    const isMissing = 'code' in error && String(error.code).endsWith('MODULE_NOT_FOUND');
    throw new FlotillaError(
      'CONFIG_INVALID',
      `S3 needs the optional dependency @aws-sdk/client-s3, which ${isMissing ? 'is not installed' : `failed to load (${error.message})`}; ` +
        'install Flotilla without --omit=optional, on Node.js 22 or later, and restart it',
    );
  }
}

function reply(message: FromThread): void {
  const data = message.kind === 'done' ? message.result.data : undefined;
  port.postMessage(message, data === undefined ? [] : [data]);
}

async function serve(id: number, operation: Operation): Promise<void> {
  const request = new AbortController();
  running.set(id, request);
  try {
    const bucket = await (loaded ??= load());
    const onReceived = (bytes: number): void => reply({ id, kind: 'received', bytes });
    reply({ id, kind: 'done', result: await bucket.run(operation, request.signal, onReceived) });
  } catch (error) {
    const isMisconfigured = FlotillaError.is(error, 'CONFIG_INVALID');
    const next = error instanceof DiagnosedError ? error.next : undefined;
    reply({ id, kind: 'failed', isMisconfigured, next, message: toError(error).message });
  } finally {
    running.delete(id);
  }
}

port.on('message', (message: ToThread) => {
  if (message.kind === 'abort') running.get(message.id)?.abort();
  else void serve(message.id, message);
});
