import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { Worker } from 'node:worker_threads';
import { nodeFlags } from '../../src/local-cluster/process.ts';
import type { BrokerStatus } from '../../src/model/brokers.ts';
import { CappedCluster, type CappedOptions } from '../queue-files/capped-cluster.ts';
import { started } from '../support/child.ts';
import { until } from '../support/until.ts';
import type { BucketOptions } from './bucket-thread.ts';

export const requestMs = 30;

const url = 's3://bench/archive';
const program = fileURLToPath(new URL('../../src/cli/main.js', import.meta.url));

export type ArchiveContext = Pick<CappedOptions, 'dataDir' | 'measureMs' | 'signal' | 'env'> & {
  readonly log: (line: string) => void;
};
type Size = Pick<CappedOptions, 'brokers' | 'maxBytes'>;

/** An S3 server on loopback, and the clusters that archive to it. */
export class ArchiveRig implements AsyncDisposable {
  readonly #context: ArchiveContext;
  readonly #server: Worker;
  readonly #endpoint: string;
  readonly #credentialsFile: string;

  private constructor(context: ArchiveContext, server: Worker, port: number) {
    this.#context = context;
    this.#server = server;
    this.#endpoint = `http://127.0.0.1:${port}`;
    this.#credentialsFile = join(context.dataDir, 's3.key');
  }

  static async start(
    context: ArchiveContext,
    { keepsLog }: Pick<BucketOptions, 'keepsLog'>,
  ): Promise<ArchiveRig> {
    const workerData: BucketOptions = { delayMs: requestMs, keepsLog };
    const server = new Worker(new URL('bucket-thread.js', import.meta.url), { workerData });
    const port = Number((await once(server, 'message'))[0]);
    const rig = new ArchiveRig(context, server, port);
    await mkdir(context.dataDir, { recursive: true });
    await writeFile(rig.#credentialsFile, 'bench:bench-secret', { mode: 0o600 });
    return rig;
  }

  /** Starts a cluster that archives to the server. After `restore`, it starts the restored broker. */
  startCluster(size: Size): Promise<CappedCluster> {
    const { dataDir, env } = this.#context;
    return CappedCluster.start({
      ...this.#context,
      ...size,
      dataDir: join(dataDir, 'cluster'),
      env: { ...env, AWS_EC2_METADATA_DISABLED: 'true' },
      sets: [
        `archive.url=${url}`,
        'archive.maxLocalBytes=0B',
        `archive.endpoint=${this.#endpoint}`,
        `archive.credentialsFile=${this.#credentialsFile}`,
      ],
    });
  }

  /** Runs `flotilla backup restore`. The previous cluster must have been disposed, which deletes its data. */
  async restore(): Promise<void> {
    const to = [
      join(this.#context.dataDir, 'cluster', 'broker-0'),
      '--cluster',
      'local',
      '--name',
      'broker-0',
    ];
    const access = ['--endpoint', this.#endpoint, '--archive-credentials', this.#credentialsFile];
    const args = [...nodeFlags, program, 'backup', 'restore', url, ...to, ...access, '--take-over', '--yes'];
    const env = { ...process.env, AWS_EC2_METADATA_DISABLED: 'true' };
    const child = await started(spawn(process.execPath, args, { env, stdio: ['ignore', 'ignore', 'pipe'] }));
    const [stderr] = await Promise.all([text(child.stderr), once(child, 'exit')]);
    if (child.exitCode !== 0) throw new Error(`the restore failed: ${stderr}`);
  }

  async stopServer(): Promise<void> {
    await this.#server.terminate();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stopServer();
    await rm(this.#context.dataDir, { recursive: true, force: true });
  }
}

/** Waits until the status of a leader with an archive meets the condition. */
export function untilLeader(
  { cluster }: CappedCluster,
  what: string,
  condition: (archive: NonNullable<BrokerStatus['archive']>, status: BrokerStatus) => boolean,
): Promise<void> {
  const isMet = (status: BrokerStatus): boolean =>
    status.archive !== undefined && condition(status.archive, status);
  return until(what, async () => (await cluster.statuses()).some(isMet), 50);
}

export function untilArchived(capped: CappedCluster): Promise<void> {
  return untilLeader(capped, 'the archive to catch up', ({ lagMs }) => lagMs === 0);
}

export async function killAll({ cluster }: CappedCluster): Promise<void> {
  await Promise.all(cluster.brokers.map(({ name }) => cluster.kill(name, 'SIGKILL')));
}
