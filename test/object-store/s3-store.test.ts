import { execFile } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { inspect, promisify } from 'node:util';
import type { Worker } from 'node:worker_threads';
import test, { type ExecutionContext } from 'ava';
import { checkArchive } from '../../src/cli/doctor/archive.ts';
import { assert } from '../../src/errors/flotilla-error.ts';
import { objectStores } from '../../src/object-store/open.ts';
import type { ObjectStore } from '../../src/runtime/object-store.ts';
import { testAuthority } from '../../chaos/host/certificates.ts';
import { tempDir } from '../support/temp-dir.ts';
import { within } from '../support/wait.ts';
import { everyOperation, signal } from './support.ts';

process.env['AWS_EC2_METADATA_DISABLED'] = 'true';

const [accessKey, secretKey] = ['the-access-key', 'the-secret-key'];
const source = fileURLToPath(new URL('../../src', import.meta.url));

type Respond = (response: ServerResponse, request: IncomingMessage) => void;

const listing = (inner: string): string => `<ListBucketResult>${inner}</ListBucketResult>`;
const succeed: Respond = (response, { url = '' }) =>
  void response
    .setHeader('etag', '"1"')
    .end(url.includes('list-type') ? listing('<IsTruncated>false</IsTruncated>') : 'content');
/** Responds with an S3 error that quotes the request's credentials. */
const fail =
  (status: number, code: string): Respond =>
  (response, { headers }) =>
    void response
      .writeHead(status)
      .end(`<Error><Code>${code}</Code><Message>${secretKey} ${headers.authorization}</Message></Error>`);

interface Scripted {
  readonly access: { readonly endpoint: string; readonly credentialsFile: string };
  readonly requests: { readonly request: IncomingMessage; readonly body: Buffer }[];
  respond: Respond;
}

/** Starts an HTTP server on loopback whose responses the test chooses. */
async function serve(t: ExecutionContext, identity?: { cert: string; key: string }): Promise<Scripted> {
  const server = identity === undefined ? createServer() : createTlsServer(identity);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => server.close().closeAllConnections());
  const address = server.address();
  assert(typeof address === 'object' && address !== null, 'the server has no port');
  const endpoint = `${identity === undefined ? 'http' : 'https'}://127.0.0.1:${address.port}`;
  const credentialsFile = join(tempDir(t), 's3.key');
  writeFileSync(credentialsFile, `${accessKey}:${secretKey}\n`);
  const scripted: Scripted = { access: { endpoint, credentialsFile }, requests: [], respond: succeed };
  server.on('request', (request: IncomingMessage, response: ServerResponse) => {
    const respond = (body: Buffer): void => {
      scripted.requests.push({ request, body });
      scripted.respond(response, request);
    };
    buffer(request).then(respond, () => response.destroy());
  });
  return scripted;
}

function open(t: ExecutionContext, ...settings: Parameters<typeof objectStores>): ObjectStore {
  const store = objectStores(...settings)('s3://bucket/prod');
  t.teardown(async () => store[Symbol.asyncDispose]());
  return store;
}

/** Reads one object in a new process, which does not close its store. */
function readInProcess(
  root: string,
  endpoint: string,
  variables: Record<string, string> = {},
): Promise<{ stdout: string; stderr: string }> {
  const script = `
    const { objectStores } = await import(${JSON.stringify(join(root, 'object-store/open.js'))});
    const store = objectStores({ endpoint: '${endpoint}' })('s3://bucket');
    console.log(await store.get('key', new AbortController().signal).then(String, (e) => e.code + ' ' + e.message));`;
  const env = {
    AWS_ACCESS_KEY_ID: accessKey,
    AWS_SECRET_ACCESS_KEY: secretKey,
    AWS_EC2_METADATA_DISABLED: 'true',
    ...variables,
  };
  return promisify(execFile)(process.execPath, ['--input-type=module', '--eval', script], {
    env,
    timeout: 60_000,
  });
}

test.serial('requests use only the features that every S3 server has', async (t) => {
  const server = await serve(t);
  const store = open(t, server.access);
  const data = randomBytes(3_000_000);
  const given = Buffer.from(data);
  await store.put('q/%DLQ%g/0', given, signal);
  t.is(given.length, 0, 'the buffer is transferred');
  const { request, body } = server.requests.at(-1) ?? {};
  t.true(body?.equals(data));
  t.regex(request?.url ?? '', /^\/bucket\/prod\/q\/%25DLQ%25g\/0\b/);
  t.is(request?.headers['content-md5'], createHash('md5').update(data).digest('base64'));
  t.notRegex(Object.keys(request?.headers ?? {}).join(), /checksum|trailer|expect/);

  const pooled = Buffer.from('small');
  await store.put('key', pooled, signal);
  t.is(pooled.toString(), 'small');
  t.is(server.requests.at(-1)?.body.toString(), 'small');
  t.is(
    (await store.get('key', signal, { at: 2, bytes: 3 }))?.toString(),
    'nte',
    'the server ignores the range',
  );

  const page = (key: string, rest: string): string =>
    listing(
      `<Contents><Key>prod/${key}</Key><Size>7</Size><LastModified>2027-01-01T00:00:00Z</LastModified></Contents>${rest}`,
    );
  const pages = [
    page('log/', '<IsTruncated>true</IsTruncated><NextContinuationToken>next</NextContinuationToken>'),
    page('log/1', '<IsTruncated>false</IsTruncated>'),
  ];
  server.respond = (response, { url = '' }) => void response.end(pages[url.includes('token=next') ? 1 : 0]);
  t.deepEqual(await store.list({ prefix: 'log/', limit: 5 }, signal), [
    { key: 'log/1', bytes: 7, modifiedMs: Date.UTC(2027, 0) },
  ]);
});

test.serial(
  'every operation tells a wrong setting from a failure, and never quotes a credential',
  async (t) => {
    const server = await serve(t);
    const store = open(t, server.access);
    const cases: readonly (readonly [Respond, string, RegExp])[] = [
      [fail(500, 'InternalError'), 'STORAGE_FAILED', /HTTP 500 InternalError/],
      [fail(403, 'QuotaExceeded'), 'STORAGE_FAILED', /HTTP 403 QuotaExceeded/],
      [fail(403, 'SignatureDoesNotMatch'), 'CONFIG_INVALID', /credentials are wrong/],
      [fail(404, 'NoSuchBucket'), 'CONFIG_INVALID', /bucket does not exist/],
      [fail(400, 'AuthorizationHeaderMalformed'), 'CONFIG_INVALID', /region/],
      [
        (response) => void response.writeHead(404).end('no route'),
        'CONFIG_INVALID',
        /endpoint or the bucket/,
      ],
      [
        (response) => void response.end('<html><p>Welcome</p></html>'),
        'CONFIG_INVALID',
        /like an S3 service/,
      ],
      [(response) => void response.destroy(), 'STORAGE_FAILED', /request failed \(socket hang up/],
    ];
    for (const [respond, code, message] of cases) {
      server.respond = respond;
      for (const error of await Promise.all(
        everyOperation(store).map((one) => t.throwsAsync(one, { code, message })),
      )) {
        t.regex(error.message, /^cannot \w+ s3:\/\/bucket\/prod\/folder\//);
        t.notRegex(inspect(error), /the-access-key|the-secret-key|Signature=\w/);
      }
    }
    server.respond = (response, request) =>
      (request.url?.includes('list-type') === true ? succeed : fail(404, 'NoSuchKey'))(response, request);
    t.is(await store.get('key', signal), undefined);
    await store.delete('key', signal);
  },
);

const listed =
  (key: string): Respond =>
  (response) =>
    void response.end(
      listing(
        `<Contents><Key>prod/${key}</Key><Size>7</Size><LastModified>2027-01-01T00:00:00Z</LastModified></Contents><IsTruncated>false</IsTruncated>`,
      ),
    );
const failWith =
  (status: number, code: string, inner: string): Respond =>
  (response) =>
    void response.writeHead(status).end(`<Error><Code>${code}</Code>${inner}</Error>`);
const redirect =
  (region: string): Respond =>
  (response, request) =>
    fail(301, 'PermanentRedirect')(response.setHeader('x-amz-bucket-region', region), request);
const kmsDenial = failWith(
  403,
  'AccessDenied',
  `<Message>User: ${'role/'.repeat(50)} is not authorized to perform: kms:Decrypt</Message>`,
);

test.serial('a 403 means that an object is missing only if a listing omits its key', async (t) => {
  const server = await serve(t);
  const store = open(t, server.access);
  const deny = fail(403, 'AccessDenied');
  const script = (list: Respond, ...object: Respond[]): void => {
    server.respond = (response, request) => {
      const prefix = new URL(request.url ?? '', server.access.endpoint).searchParams.get('prefix');
      if (prefix === null) (object.shift() ?? deny)(response, request);
      else (prefix === 'prod/key' ? list : succeed)(response, request);
    };
  };
  for (const list of [succeed, listed('key2')]) {
    script(list);
    t.is(await store.get('key', signal), undefined);
    await store.delete('key', signal);
  }
  script(succeed, (response) => void response.writeHead(403).end());
  t.is(await store.get('key', signal), undefined);
  const notS3: Respond = (response) => void response.end('<html></html>');
  for (const list of [listed('key'), deny, notS3]) {
    script(list);
    await t.throwsAsync(store.get('key', signal), { code: 'CONFIG_INVALID' });
    await t.throwsAsync(store.delete('key', signal), { code: 'CONFIG_INVALID' });
  }
  for (const specific of [kmsDenial, fail(403, 'InvalidObjectState'), fail(403, 'SignatureDoesNotMatch')]) {
    script(succeed, specific);
    await t.throwsAsync(store.get('key', signal), { message: /HTTP 403/ });
  }
  script(listed('key'), deny, succeed);
  t.is(String(await store.get('key', signal)), 'content', 'the object was created after the denial');
});

test.serial('errors and doctor name the right region, a KMS problem and cold storage', async (t) => {
  const server = await serve(t);
  const store = open(t, server.access);
  const cases: readonly (readonly [Respond, RegExp])[] = [
    [redirect('eu-west-1'), /in the region eu-west-1 [^]*--region to eu-west-1/],
    [failWith(400, 'AuthorizationHeaderMalformed', '<Region>garage</Region>'), /--region to garage/],
    [fail(403, 'InvalidObjectState'), /in cold storage [^]*restore the object/],
    [fail(400, 'KMS.DisabledException'), /KMS key exists, is enabled/],
    [fail(403, 'AccessDenied'), /cannot be listed[^]*grant s3:ListBucket/],
    [kmsDenial, /lack the permission kms:Decrypt [^]*grant kms:/],
  ];
  for (const [respond, expected] of cases) {
    server.respond = respond;
    const text = inspect(await t.throwsAsync(store.get('key', signal)));
    t.regex(text, expected);
    t.notRegex(text, /free space|the-secret-key/);
  }
  const [check] = await checkArchive('s3://bucket/prod', () => store);
  t.regex(check?.next ?? '', /^grant kms:/);
});

test.serial(
  'the region comes from the environment or the profile, and only an inherited one falls back',
  async (t) => {
    const server = await serve(t);
    const file = join(tempDir(t), 'config');
    writeFileSync(file, '[profile prod]\nregion = eu-west-3\n');
    const profile = {
      AWS_CONFIG_FILE: file,
      AWS_SHARED_CREDENTIALS_FILE: `${file}.keys`,
      AWS_PROFILE: 'prod',
    };
    writeFileSync(
      `${file}.keys`,
      `[prod]\naws_access_key_id = ${accessKey}\naws_secret_access_key = ${secretKey}\n`,
    );
    const cases: readonly (readonly [Record<string, string>, string, RegExp])[] = [
      [{ AWS_DEFAULT_REGION: '' }, 'eu-west-3', /^content/],
      [{ AWS_DEFAULT_REGION: 'eu-west-2' }, 'eu-west-2', /^content/],
      [{}, 'us-east-1', /^content/],
      [{ AWS_REGION: 'eu-west-1', AWS_DEFAULT_REGION: 'us-east-1' }, 'us-east-1', /in the region us-east-1/],
    ];
    for (const [variables, region, expected] of cases) {
      server.respond = (response, request) =>
        (request.headers.authorization?.includes(`/${region}/`) === true ? succeed : redirect(region))(
          response,
          request,
        );
      const { stdout } = await readInProcess(source, server.access.endpoint, { ...profile, ...variables });
      t.regex(stdout, expected);
    }
  },
);

test.serial('a body that hangs times out and closes its connection, and a truncated one fails', async (t) => {
  const server = await serve(t);
  const store = open(t, server.access, 400);
  const hung: ServerResponse[] = [];
  server.respond = (response, request) => {
    if (request.url?.includes('list-type') === true) return succeed(response, request);
    hung.push(response);
    response.writeHead(200, { 'content-length': 100 }).write('the start');
  };
  // The first requests may time out while the thread is still starting.
  const hasHung = async (): Promise<boolean> => {
    await t.throwsAsync(store.get('key', signal), {
      code: 'STORAGE_FAILED',
      message: /key: the request timed out/,
    });
    return hung.length > 0;
  };
  await within(60_000, hasHung, 'a request reaches the server');
  await within(60_000, () => hung.every(({ closed }) => closed), 'the store closes the connection');

  const hang = server.respond;
  server.respond = (response, request) => {
    hang(response, request);
    if (!response.writableEnded) response.write('more', () => response.destroy());
  };
  await t.throwsAsync(open(t, server.access).get('key', signal), {
    code: 'STORAGE_FAILED',
    message: /request failed \(aborted/,
  });
});

test.serial('a large body extends the deadline', async (t) => {
  const server = await serve(t);
  const store = open(t, server.access, 400);
  // Each response ends after the initial deadline, but 8 MiB extend that deadline by a minute.
  server.respond = (response, request) => {
    if (request.url?.includes('list-type') === true) return succeed(response, request);
    response.setHeader('etag', '"1"').write(Buffer.alloc(request.method === 'GET' ? 8 << 20 : 0));
    setTimeout(() => response.end(), 600);
  };
  await store.put('key', Buffer.alloc(8 << 20), signal);
  const isRead = (): Promise<boolean> =>
    store.get('key', signal).then(
      (data) => data?.length === 8 << 20,
      () => false,
    );
  await t.notThrowsAsync(within(60_000, isRead, 'a read outlasts the initial deadline'));
});

test.serial('the credentials file is reloaded, and the CA file is used', async (t) => {
  const authority = testAuthority();
  const server = await serve(t, authority.issue('localhost'));
  const { credentialsFile } = server.access;
  const caFile = join(tempDir(t), 'ca.crt');
  const store = open(t, { ...server.access, caFile });
  const refused = (message: RegExp): Promise<Error> =>
    t.throwsAsync(store.get('key', signal), { code: 'CONFIG_INVALID', message });
  await refused(/CA file is unreadable \(ENOENT\)/);
  writeFileSync(caFile, 'text');
  await refused(/contains no PEM certificate/);
  writeFileSync(caFile, authority.cert);
  for (const key of ['first', 'second']) {
    writeFileSync(credentialsFile, `${key}:${secretKey}`);
    await store.get('key', signal);
    t.regex(server.requests.at(-1)?.request.headers.authorization ?? '', new RegExp(`Credential=${key}/`));
  }
  await t.throwsAsync(open(t, server.access).get('key', signal), {
    code: 'CONFIG_INVALID',
    message: /not trusted/,
  });
  writeFileSync(credentialsFile, secretKey);
  await refused(/key: the archive's credentials file must contain ACCESS_KEY:SECRET_KEY$/);
  rmSync(credentialsFile);
  await refused(/key: the archive's credentials file is unreadable \(ENOENT\)$/);
});

test.serial(
  'the thread starts at the first request, uses 16 connections, and restarts after a crash',
  async (t) => {
    const server = await serve(t);
    const threads: Worker[] = [];
    const note = (worker: Worker): void => void threads.push(worker);
    process.on('worker', note);
    t.teardown(() => void process.off('worker', note));
    const store = open(t, server.access);
    await new Promise(setImmediate);
    t.is(threads.length, 0);

    server.respond = () => undefined;
    const reads = Promise.allSettled(Array.from({ length: 20 }, () => store.get('key', signal)));
    await within(60_000, () => server.requests.length >= 16, 'the requests arrive');
    server.respond = succeed;
    await threads[0]?.terminate();
    const outcomes = (await reads).map((read) =>
      String(read.status === 'fulfilled' ? read.value : read.reason),
    );
    for (const outcome of outcomes.slice(0, 16)) t.regex(outcome, /the S3 thread exited/);
    t.deepEqual(outcomes.slice(16), ['content', 'content', 'content', 'content']);
    t.is(threads.length, 2);
  },
);

test.serial('an open store prints no warning and lets its process exit', async (t) => {
  const { access } = await serve(t);
  t.deepEqual(await readInProcess(source, access.endpoint), { stdout: 'content\n', stderr: '' });
});

test.serial('an installation without the AWS SDK says what to install', async (t) => {
  const { access } = await serve(t);
  const root = tempDir(t);
  const filter = (path: string): boolean => !/\.(map|ts)$/.test(path);
  for (const folder of ['object-store', 'errors', 'runtime', 'config', 'net'])
    cpSync(join(source, folder), join(root, folder), { recursive: true, filter });
  writeFileSync(join(root, 'package.json'), '{ "type": "module" }');
  const { stdout } = await readInProcess(root, access.endpoint);
  t.regex(stdout, /^CONFIG_INVALID .*@aws-sdk\/client-s3, which is not installed; install Flotilla without/);
});
