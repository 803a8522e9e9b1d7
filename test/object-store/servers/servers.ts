import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, open, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CreateBucketCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { toError } from '../../../src/errors/flotilla-error.ts';
import { eventually } from '../../support/wait.ts';

/** The folder of `weed` and `minio`. Only run.sh sets it, inside a network namespace in which the fixed ports are free. */
export const programs: string | undefined = process.env['FLOTILLA_S3_PROGRAMS'];
export const bucket = 'flotilla';

const credentials = { accessKeyId: 'flotilla-access', secretAccessKey: 'flotilla-secret' };

const servers = {
  SeaweedFS: {
    port: 8333,
    command: (dir: string) => [
      'weed',
      'server',
      `-dir=${dir}`,
      '-ip=127.0.0.1',
      '-s3',
      '-s3.port=8333',
      '-master.volumeSizeLimitMB=256',
      '-volume.max=0',
      '-master.telemetry=false',
    ],
    env: { AWS_ACCESS_KEY_ID: credentials.accessKeyId, AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey },
  },
  MinIO: {
    port: 9000,
    command: (dir: string) => ['minio', 'server', join(dir, 'data'), '--address', '127.0.0.1:9000'],
    env: {
      MINIO_ROOT_USER: credentials.accessKeyId,
      MINIO_ROOT_PASSWORD: credentials.secretAccessKey,
      MINIO_BROWSER: 'off',
      MINIO_UPDATE: 'off',
    },
  },
};

export interface S3Server extends AsyncDisposable {
  readonly access: { readonly endpoint: string; readonly credentialsFile: string };
}

/** Starts a server, and resolves when its bucket accepts objects. */
export async function startServer(name: keyof typeof servers): Promise<S3Server> {
  const { port, command, env } = servers[name];
  const dir = await mkdtemp(join(tmpdir(), 'flotilla-s3-'));
  const access = { endpoint: `http://127.0.0.1:${port}`, credentialsFile: join(dir, 's3.key') };
  await writeFile(access.credentialsFile, `${credentials.accessKeyId}:${credentials.secretAccessKey}\n`);
  const [program = '', ...args] = command(dir);
  const log = await open(join(dir, 'server.log'), 'w');
  const child = spawn(join(programs ?? '', program), args, {
    cwd: dir,
    env: { ...env, HOME: dir, AWS_EC2_METADATA_DISABLED: 'true' },
    stdio: ['ignore', log.fd, log.fd],
  });
  const exited = once(child, 'exit');
  await log.close();
  const stop = async (): Promise<void> => {
    child.kill('SIGKILL');
    await exited;
    await rm(dir, { recursive: true, force: true });
  };
  try {
    await createBucket(access.endpoint);
  } catch (error) {
    const output = await readFile(join(dir, 'server.log'), 'utf8');
    await stop();
    throw new Error(`${name} did not start:\n${output.slice(-2000)}`, { cause: error });
  }
  return { access, [Symbol.asyncDispose]: stop };
}

async function createBucket(endpoint: string): Promise<void> {
  process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] = 'true';
  const client = new S3Client({ endpoint, credentials, region: 'us-east-1', forcePathStyle: true });
  let problem = '';
  const succeeds = (request: Promise<unknown>): Promise<boolean> =>
    request.then(
      () => true,
      (error: unknown) => (problem = toError(error).name).startsWith('BucketAlready'),
    );
  const put = new PutObjectCommand({ Bucket: bucket, Key: 'ready', Body: Buffer.alloc(100_000) });
  await eventually(
    120_000,
    async () =>
      (await succeeds(client.send(new CreateBucketCommand({ Bucket: bucket })))) &&
      succeeds(client.send(put)),
    () => `the bucket accepts an object (${problem})`,
  );
  client.destroy();
}
