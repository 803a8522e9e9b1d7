import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { credentials } from '@grpc/grpc-js';
import test from 'ava';
import { Broker } from '../../../src/broker/broker.ts';
import { paths } from '../../../src/commitlog/format/paths.ts';
import { resolveBrokerConfig } from '../../../src/config/broker-config.ts';
import { nodeFlags } from '../../../src/local-cluster/process.ts';
import { freePort } from '../../support/free-port.ts';
import { HealthClient, watchHealth } from '../../support/health-client.ts';

const MAIN = fileURLToPath(new URL('../../../src/cli/main.js', import.meta.url));

test('a broker reports its recovery progress, and exits immediately if stopped during recovery', async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'flotilla-health-'));
  const [listen, peer, admin] = [await freePort(), await freePort(), await freePort()];
  const at = (port: number): string => `127.0.0.1:${port}`;
  const listens = `--listen ${at(listen)} --peer-listen ${at(peer)} --admin-listen ${at(admin)}`;
  const args = `broker start --cluster test --group g0 --name b0 --data-dir ${dir} ${listens}`.split(' ');
  args.push('--member', `b0=${at(peer)},${at(listen)}`);
  const segmentBytes = 2 ** 31;
  args.push('--set', `commitLog.segmentBytes=${segmentBytes}B`);
  const probe = async (path: string): Promise<string> => {
    try {
      const response = await fetch(`http://${at(admin)}${path}?verbose`);
      return `${response.status} ${await response.text()}`.trim();
    } catch {
      return '';
    }
  };
  const start = () =>
    spawn(process.execPath, [...nodeFlags, MAIN, ...args], { stdio: ['ignore', 'ignore', 'inherit'] });
  const until = async (path: string, wanted: RegExp): Promise<string> => {
    const deadline = performance.now() + 60_000;
    for (;;) {
      const response = await probe(path);
      if (wanted.test(response) || performance.now() > deadline) return response;
      await setTimeout(2);
    }
  };
  let broker = start();
  try {
    await until('/readyz', /^200/);
    broker.kill('SIGTERM');
    await once(broker, 'exit');
    // Recovery checks all unused bytes of the last segment, which earlier releases created with its full size.
    truncateSync(paths.segment(dir, 0), segmentBytes);

    broker = start();
    t.regex(await until('/startupz', /log/), /^503 \[-\] recovery failed: preparing the log: \d+ %$/);
    t.regex(await probe('/readyz'), /^503 \[-\] replica failed: starting: /);
    t.regex(await probe('/livez'), /^200/);
    t.regex(await probe('/metrics'), /^process_resident_memory_bytes \d+$/m);
    broker.kill('SIGTERM');
    await once(broker, 'exit');
    t.is(broker.exitCode, 0);

    broker = start();
    t.is(await until('/readyz', /^200/), '200 [+] replica ok');
    t.is(await probe('/startupz'), '200 [+] recovery ok');
  } finally {
    broker.kill('SIGKILL');
    rmSync(dir, { recursive: true, force: true });
  }
});

test('a broker is SERVING over gRPC when it is ready, and not before', async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'flotilla-health-'));
  t.teardown(() => rmSync(dir, { recursive: true, force: true }));
  /** Collects a new broker's health responses until the expected one arrives. */
  const probeResults = async (name: string, joins: boolean, wanted: string): Promise<string[]> => {
    const [listen, peerListen] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
    const members = [`${name}=${peerListen},${listen}`];
    const flags = {
      cluster: 'test',
      group: 'g0',
      name,
      dataDir: join(dir, name),
      listen,
      peerListen,
      members,
    };
    const sets = [`raft.join=${joins}`, 'commitLog.segmentBytes=16MiB', 'log.level=silent'];
    const broker = await Broker.start(resolveBrokerConfig({ env: {}, flags, sets }));
    const client = new HealthClient(listen, credentials.createInsecure());
    const seen: string[] = [];
    for await (const { status } of watchHealth(client)) {
      seen.push(String(status));
      if (status === wanted) break;
    }
    client.close();
    await broker.close();
    return seen;
  };
  t.is((await probeResults('alone', false, 'SERVING')).at(-1), 'SERVING');
  // It waits to be added to a group.
  t.deepEqual(await probeResults('joins', true, 'NOT_SERVING'), ['NOT_SERVING']);
});
