import { Worker } from 'node:worker_threads';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { Slots } from '../../net/slots.ts';
import type {
  ByteRange,
  ListRequest,
  ObjectStore,
  StoreAccess,
  StoredObject,
} from '../../runtime/object-store.ts';
import { DiagnosedError } from '../diagnosed-error.ts';
import { type Deadline, Requests } from '../requests.ts';
import {
  connectionsMax,
  type FromThread,
  type Operation,
  type Result,
  type ThreadStart,
  type ToThread,
} from './messages.ts';

/** The size of the thread's V8 young generation. Bodies are outside the heap, so a larger size would waste memory. */
const youngMebibytes = 8;

/** Stores objects in a bucket. A worker thread loads the AWS SDK and makes the requests, so signing and TLS never delay a send. */
export class S3Store implements ObjectStore {
  readonly #start: ThreadStart;
  readonly #requests: Requests;
  #thread: S3Thread | undefined;

  constructor(url: string, access: StoreAccess, timeoutMs: number) {
    this.#start = { url, access };
    this.#requests = new Requests(url, new Slots(connectionsMax), timeoutMs);
  }

  async put(key: string, data: Buffer, signal: AbortSignal): Promise<void> {
    await this.#requests.run('write', key, signal, (deadline) => {
      deadline.allow(data.length);
      return this.#call({ kind: 'put', key, data: transferable(data) }, deadline);
    });
  }

  async get(key: string, signal: AbortSignal, range?: ByteRange): Promise<Buffer | undefined> {
    const { data } = await this.#requests.run('read', key, signal, (deadline) =>
      this.#call({ kind: 'get', key, range }, deadline),
    );
    return data === undefined ? undefined : Buffer.from(data);
  }

  async list(request: ListRequest, signal: AbortSignal): Promise<readonly StoredObject[]> {
    const { objects = [] } = await this.#requests.run('list', request.prefix, signal, (deadline) =>
      this.#call({ kind: 'list', request }, deadline),
    );
    return objects;
  }

  async delete(key: string, signal: AbortSignal): Promise<void> {
    await this.#requests.run('delete', key, signal, (deadline) =>
      this.#call({ kind: 'delete', key }, deadline),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#requests.close();
    await this.#thread?.stop();
  }

  #call(operation: Operation, deadline: Deadline): Promise<Result> {
    if (this.#thread?.isRunning !== true) this.#thread = new S3Thread(this.#start);
    return this.#thread.call(operation, deadline);
  }
}

/** Returns the data's own memory, or a copy if the data is only a part of it, as a buffer from a pool is. */
function transferable(data: Buffer): ArrayBuffer {
  const { buffer } = data;
  const isWhole = buffer instanceof ArrayBuffer && data.length > 0 && data.length === buffer.byteLength;
  return isWhole ? buffer : new Uint8Array(data).buffer;
}

function errorOf({ isMisconfigured, message, next }: Extract<FromThread, { kind: 'failed' }>): FlotillaError {
  const code = isMisconfigured ? 'CONFIG_INVALID' : 'STORAGE_FAILED';
  return next === undefined ? new FlotillaError(code, message) : new DiagnosedError(code, message, { next });
}

interface Call {
  readonly deadline: Deadline;
  readonly resolve: (result: Result) => void;
  readonly reject: (error: Error) => void;
}

/** One run of the worker thread. */
class S3Thread {
  readonly #worker: Worker;
  readonly #calls = new Map<number, Call>();
  #lastId = 0;
  #isRunning = true;

  constructor(workerData: ThreadStart) {
    this.#worker = new Worker(new URL('./s3-thread.js', import.meta.url), {
      workerData,
      name: 's3',
      execArgv: [],
      resourceLimits: { maxYoungGenerationSizeMb: youngMebibytes },
    });
    this.#worker.on('message', (message: FromThread) => this.#onMessage(message));
    this.#worker.on('error', (error: Error) => this.#onExit(`the S3 thread crashed (${error.name})`));
    this.#worker.on('exit', () => this.#onExit('the S3 thread exited'));
    // The timer of a request's deadline keeps the process alive.
    this.#worker.unref();
  }

  get isRunning(): boolean {
    return this.#isRunning;
  }

  call(operation: Operation, deadline: Deadline): Promise<Result> {
    const id = (this.#lastId += 1);
    return new Promise((resolve, reject) => {
      this.#post({ id, ...operation });
      this.#calls.set(id, { deadline, resolve, reject });
      deadline.signal.addEventListener('abort', () => {
        this.#calls.delete(id);
        this.#post({ id, kind: 'abort' });
        reject(new Error('the request was aborted'));
      });
    });
  }

  async stop(): Promise<void> {
    await this.#worker.terminate();
  }

  #post(message: ToThread): void {
    this.#worker.postMessage(message, message.kind === 'put' ? [message.data] : []);
  }

  #onMessage(message: FromThread): void {
    const call = this.#calls.get(message.id);
    if (message.kind === 'received') {
      call?.deadline.allow(message.bytes);
      return;
    }
    this.#calls.delete(message.id);
    if (message.kind === 'done') call?.resolve(message.result);
    else call?.reject(errorOf(message));
  }

  #onExit(reason: string): void {
    this.#isRunning = false;
    for (const { reject } of this.#calls.values())
      reject(new Error(`${reason}; the next request restarts it`));
    this.#calls.clear();
  }
}
