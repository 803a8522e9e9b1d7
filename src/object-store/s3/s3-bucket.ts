import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import {
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  type ListObjectsV2Output,
  PutObjectCommand,
  type S3Client,
} from '@aws-sdk/client-s3';
import { FlotillaError, toError, unreachable } from '../../errors/flotilla-error.ts';
import type { ByteRange, ListRequest, StoredObject } from '../../runtime/object-store.ts';
import { DiagnosedError } from '../diagnosed-error.ts';
import { Clients } from './clients.ts';
import { explain, isDenied, mayNeedRegion, statusOf } from './failures.ts';
import type { Operation, Result, ThreadStart } from './messages.ts';
import { defaultRegion, Region } from './region.ts';

/** How much of a body arrives between two extensions of its deadline. */
const progressBytes = 512 * 1024;

interface Call {
  readonly client: S3Client;
  readonly abortSignal: AbortSignal;
  readonly onReceived: (bytes: number) => void;
}

/** Runs the four operations with the AWS SDK. Only the S3 thread loads this file. */
export class S3Bucket {
  readonly #name: string;
  /** The URL's path, which is '' or ends with a slash. */
  readonly #root: string;
  readonly #clients: Clients;
  readonly #region: Region;
  #isVerified = false;
  /** Once the store has accepted the region, no stray response may change it. */
  #hasSucceeded = false;

  constructor({ url, access }: ThreadStart) {
    const [name = '', ...folders] = url.slice('s3://'.length).split('/');
    this.#name = name;
    this.#root = folders.map((folder) => `${folder}/`).join('');
    this.#clients = new Clients(access);
    this.#region = new Region(access.region);
  }

  async run(operation: Operation, abortSignal: AbortSignal, onReceived: Call['onReceived']): Promise<Result> {
    const region = await this.#region.current();
    const call = { client: this.#clients.current(region), abortSignal, onReceived };
    const secrets = await secretsOf(call.client);
    try {
      if (!this.#isVerified) await this.#verify(call, secrets);
      return await this.#dispatch(call, operation);
    } catch (error) {
      if (!this.#hasSucceeded && mayNeedRegion(error, defaultRegion)) this.#region.dropInherited();
      // The region changes at most once.
      if ((await this.#region.current()) !== region) return this.run(operation, abortSignal, onReceived);
      const failure = explain(error, secrets);
      if (failure.code === 'CONFIG_INVALID') this.#isVerified = false;
      throw failure;
    }
  }

  /** Some servers create a missing bucket on a put, or report its objects as missing. A listing detects a wrong bucket. */
  async #verify(call: Call, secrets: readonly (string | undefined)[]): Promise<void> {
    try {
      await this.#list(call, { prefix: '', limit: 1 });
    } catch (error) {
      if (!isDenied(error)) throw error;
      throw new DiagnosedError(
        'CONFIG_INVALID',
        `${explain(error, secrets).message}, so the bucket cannot be listed`,
        {
          next: "check the archive's URL and credentials, and grant s3:ListBucket for its prefix",
        },
      );
    }
    this.#isVerified = true;
    this.#hasSucceeded = true;
  }

  async #dispatch(call: Call, operation: Operation): Promise<Result> {
    switch (operation.kind) {
      case 'put':
        return this.#put(call, operation.key, Buffer.from(operation.data));
      case 'get':
        return {
          data: await this.#ifExists(call, operation.key, () =>
            this.#get(call, operation.key, operation.range),
          ),
        };
      case 'list':
        return { objects: await this.#list(call, operation.request) };
      case 'delete':
        return this.#delete(call, operation.key);
      default:
        return unreachable(operation);
    }
  }

  #object(key: string): { Bucket: string; Key: string } {
    return { Bucket: this.#name, Key: this.#root + key };
  }

  async #put({ client, abortSignal }: Call, key: string, data: Buffer): Promise<Result> {
    const md5 = createHash('md5').update(data).digest('base64');
    const command = new PutObjectCommand({ ...this.#object(key), Body: data, ContentMD5: md5 });
    if ((await client.send(command, { abortSignal })).ETag === undefined) throw notS3();
    return {};
  }

  async #get(call: Call, key: string, range: ByteRange | undefined): Promise<ArrayBuffer> {
    // HTTP cannot express an empty range.
    const header = range && `bytes=${range.at}-${range.at + Math.max(range.bytes, 1) - 1}`;
    try {
      const command = new GetObjectCommand({ ...this.#object(key), Range: header });
      const response = await call.client.send(command, { abortSignal: call.abortSignal });
      if (!(response.Body instanceof Readable)) throw notS3();
      const body = await readBody(response.Body, call.onReceived);
      if (range === undefined) return body;
      // A server may ignore the range and return the whole object.
      const at = response.ContentRange === undefined ? range.at : 0;
      return at === 0 && body.byteLength <= range.bytes ? body : body.slice(at, at + range.bytes);
    } catch (error) {
      if (statusOf(error) === 416) return new ArrayBuffer(0);
      throw error;
    }
  }

  async #list(call: Call, { prefix, after = '', limit }: ListRequest): Promise<StoredObject[]> {
    const objects: StoredObject[] = [];
    // Servers disagree about a start that lies outside the prefix.
    const isInside = after > prefix && after.startsWith(prefix);
    if (after > prefix && !isInside) return objects;
    for (let token: string | undefined; objects.length < limit;) {
      const command = new ListObjectsV2Command({
        Bucket: this.#name,
        Prefix: this.#root + prefix,
        StartAfter: isInside && token === undefined ? this.#root + after : undefined,
        ContinuationToken: token,
        MaxKeys: limit - objects.length,
      });
      const page = await call.client.send(command, { abortSignal: call.abortSignal });
      objects.push(...this.#objectsOf(page));
      if (page.IsTruncated === false) break;
      token = page.NextContinuationToken;
      if (token === undefined) throw notS3();
    }
    return objects;
  }

  #objectsOf(page: ListObjectsV2Output): StoredObject[] {
    return (page.Contents ?? []).flatMap(({ Key: key, Size: bytes, LastModified: time }) => {
      if (key === undefined || bytes === undefined || time === undefined) throw notS3();
      // A key that ends with a slash is a folder that a console has created.
      return key.endsWith('/')
        ? []
        : { key: key.slice(this.#root.length), bytes, modifiedMs: time.getTime() };
    });
  }

  async #delete(call: Call, key: string): Promise<Result> {
    const { client, abortSignal } = call;
    await this.#ifExists(call, key, () =>
      client.send(new DeleteObjectCommand(this.#object(key)), { abortSignal }),
    );
    return {};
  }

  /**
   * Runs a request for one object, and resolves to undefined if the object does not exist. Some stores return 403 for a missing key,
   * so a denial counts as absence, but only if a listing succeeds and omits the key.
   */
  async #ifExists<T>(call: Call, key: string, request: () => Promise<T>): Promise<T | undefined> {
    for (let isRetry = false; ; isRetry = true) {
      try {
        return await request();
      } catch (error) {
        if (toError(error).name === 'NoSuchKey') return undefined;
        if (isRetry || !isDenied(error)) throw error;
      }
      // A key sorts before all other keys that start with it.
      const [first] = await this.#list(call, { prefix: key, limit: 1 });
      if (first?.key !== key) return undefined;
      // Another broker may have created the object after the denial, so only a second denial is conclusive.
    }
  }
}

function notS3(): FlotillaError {
  return new FlotillaError('CONFIG_INVALID', 'the endpoint did not respond like an S3 service');
}

async function secretsOf(client: S3Client): Promise<readonly (string | undefined)[]> {
  try {
    const { accessKeyId, secretAccessKey, sessionToken } = await client.config.credentials();
    return [accessKeyId, secretAccessKey, sessionToken];
  } catch (error) {
    // The error's message may quote a credential.
    const message = `the AWS credential chain returned no credentials (${toError(error).name}); set up the chain or a credentials file`;
    throw new FlotillaError('CONFIG_INVALID', message);
  }
}

/** Reads a body into memory of its own, which can be transferred. The stream fails if the body is shorter than announced. */
async function readBody(body: AsyncIterable<Buffer>, onReceived: Call['onReceived']): Promise<ArrayBuffer> {
  const chunks: Buffer[] = [];
  let [bytes, reported] = [0, 0];
  for await (const chunk of body) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes - reported < progressBytes) continue;
    onReceived(bytes - reported);
    reported = bytes;
  }
  const whole = new Uint8Array(bytes);
  chunks.reduce((at, chunk) => at + chunk.copy(whole, at), 0);
  return whole.buffer;
}
