/** Starts a real RocketMQ NameServer, and two clusters of one broker each. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ClassicClient } from '../../../src/classic-client/client.ts';
import { getClusterInfo } from '../../../src/classic-client/requests/routes.ts';
import { freePort } from '../../support/free-port.ts';
import { within } from '../../support/wait.ts';
import { buildIfChanged } from '../classic/build.ts';

const pom = fileURLToPath(new URL('../../../../test/clients/migrate/pom.xml', import.meta.url));
const output = fileURLToPath(new URL('../../../../.build/clients/migrate', import.meta.url));
const opens = ['java.nio', 'sun.nio.ch', 'jdk.internal.ref'].map(
  (name) => `--add-opens=java.base/${name}=ALL-UNNAMED`,
);
const clusters = { 'broker-a': 'Shop', 'broker-b': 'Ledger' };
const startMs = 240_000;

export async function startRocketMq(): Promise<{ namesrv: string } & AsyncDisposable> {
  const script = `mvn -q -B -f "${pom}" dependency:copy-dependencies -DoutputDirectory="$OUTPUT/lib"`;
  if (!buildIfChanged({ output, inputs: [pom], script })) throw new Error('Maven could not fetch RocketMQ');
  const dir = mkdtempSync(join(tmpdir(), 'flotilla-rocketmq-'));
  mkdirSync(join(dir, 'conf'));
  const children: ChildProcess[] = [];
  const launch = (main: string, settings: Record<string, string | number>): void => {
    const file = join(dir, `${children.length}.conf`);
    const lines = Object.entries({ bindAddress: '127.0.0.1', ...settings }).map((pair) => pair.join('='));
    writeFileSync(file, lines.join('\n'));
    const flags = ['-Xmx512m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', `-Duser.home=${dir}`, ...opens];
    const args = [...flags, '-cp', `${output}/lib/*`, `org.apache.rocketmq.${main}`, '-c', file];
    children.push(
      spawn('java', args, { env: { ...process.env, ROCKETMQ_HOME: dir }, stdio: ['ignore', 'ignore', 2] }),
    );
  };
  const stop = async (): Promise<void> => {
    for (const child of children) if (child.kill('SIGKILL')) await once(child, 'exit');
    rmSync(dir, { recursive: true, force: true });
  };
  const namesrvPort = await freePort();
  const namesrv = `127.0.0.1:${namesrvPort}`;
  launch('namesrv.NamesrvStartup', { listenPort: namesrvPort });
  for (const [brokerName, brokerClusterName] of Object.entries(clusters))
    launch('broker.BrokerStartup', {
      brokerName,
      brokerClusterName,
      listenPort: await freePort(),
      haListenPort: await freePort(),
      brokerIP1: '127.0.0.1',
      namesrvAddr: namesrv,
      storePathRootDir: join(dir, brokerName),
      // After a check, a transaction stays open until its producer responds, which the tour's producer cannot do.
      transactionTimeOut: 600_000,
      mappedFileSizeCommitLog: 64 * 1024 * 1024,
    });
  using client = new ClassicClient({ nameServers: [namesrv] });
  const isUp = async (): Promise<boolean> =>
    (await client.callNameServer(getClusterInfo()).catch(() => undefined))?.brokerAddrTable.size === 2;
  try {
    await within(startMs, isUp, 'RocketMQ has started');
  } catch (error) {
    await stop();
    throw error;
  }
  return { namesrv, [Symbol.asyncDispose]: stop };
}
