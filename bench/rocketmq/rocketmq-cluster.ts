import { spawn, type ChildProcess } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts, kill } from '../support/child.ts';
import type { Servers } from '../support/servers.ts';
import { classPathOf } from './jars.ts';

/** RocketMQ stores its files in memory if possible, so that its background flushes cannot slow it down. */
const memoryDisk = '/dev/shm';
const nodes = [0, 1, 2] as const;
const opened = ['java.nio', 'sun.nio.ch', 'jdk.internal.ref'].map(
  (name) => `--add-opens=java.base/${name}=ALL-UNNAMED`,
);

/** A RocketMQ NameServer and three brokers that replicate with DLedger. The brokers acknowledge without syncing to disk. */
export class RocketMqCluster implements AsyncDisposable {
  readonly nameServer: string;
  readonly #folder: string;
  readonly #servers: readonly ChildProcess[];

  private constructor(nameServer: string, folder: string, servers: readonly ChildProcess[]) {
    this.nameServer = nameServer;
    this.#folder = folder;
    this.#servers = servers;
  }

  /** Starts the processes without waiting for them. */
  static async start(): Promise<RocketMqCluster> {
    const jars = [
      await classPathOf('rocketmq-proxy', '5.5.0'),
      await classPathOf('rocketmq-namesrv', '5.5.0'),
    ];
    const folder = await mkdtemp(join(existsSync(memoryDisk) ? memoryDisk : tmpdir(), 'bench-rocketmq-'));
    await mkdir(join(folder, 'conf'));
    const [nameServerPort = 0, ...ports] = await freePorts(1 + 2 * nodes.length);
    const nameServer = `127.0.0.1:${nameServerPort}`;
    const run = async (
      name: string,
      main: string,
      heap: string,
      settings: readonly string[],
    ): Promise<ChildProcess> => {
      const config = join(folder, `${name}.properties`);
      await writeFile(config, ['bindAddress=127.0.0.1', ...settings].join('\n'));
      const jvm = [
        `-Xms${heap}`,
        `-Xmx${heap}`,
        ...opened,
        `-Duser.home=${join(folder, name)}`,
        '-cp',
        jars.join(':'),
      ];
      return spawn('java', [...jvm, `org.apache.rocketmq.${main}`, '-c', config], {
        stdio: 'ignore',
        env: { ...process.env, ROCKETMQ_HOME: folder },
      });
    };
    const servers = [
      await run('namesrv', 'namesrv.NamesrvStartup', '256m', [`listenPort=${nameServerPort}`]),
    ];
    for (const node of nodes)
      servers.push(
        await run(`n${node}`, 'broker.BrokerStartup', '1g', [
          'brokerName=g0',
          'brokerIP1=127.0.0.1',
          `listenPort=${ports[node]}`,
          `namesrvAddr=${nameServer}`,
          `storePathRootDir=${join(folder, `n${node}`, 'store')}`,
          'enableDLegerCommitLog=true',
          'dLegerGroup=g0',
          `dLegerPeers=${nodes.map((id) => `n${id}-127.0.0.1:${ports[nodes.length + id]}`).join(';')}`,
          `dLegerSelfId=n${node}`,
          'sendMessageThreadPoolNums=16',
          // By default, the broker refuses a send that has waited for 200 ms, which this load would often trigger.
          'waitTimeMillsInSendQueue=3000',
        ]),
      );
    return new RocketMqCluster(nameServer, folder, servers);
  }

  get servers(): Servers {
    return this.#servers;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const server of this.#servers) await kill(server);
    await rm(this.#folder, { recursive: true, force: true });
  }
}
