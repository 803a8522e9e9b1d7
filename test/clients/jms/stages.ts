/** The servers that the AMQP and STOMP programs run against. All programs of a stage share its servers. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { connect } from '../../../src/client/connect/connect.ts';
import { LocalCluster } from '../../../src/local-cluster/local-cluster.ts';
import { smallSegmentBytes } from '../../../src/local-cluster/options.ts';
import { freePort } from '../../support/free-port.ts';
import { soon } from '../../support/wait.ts';
import { buildIfChanged } from '../classic/build.ts';
import type { Program } from '../classic/program.ts';
import { writeSecrets } from '../classic/targets.ts';
import { artemisServer } from './catalog.ts';
import { echoTopics, startEchoes } from './echoes.ts';

export interface Run {
  /** The client's name, which prefixes the names that its program uses. */
  readonly name: string;
  readonly cases: readonly string[];
  readonly against: (target: Program['target']) => Promise<void>;
}

const fronts = { amqp: true, stomp: true, segmentBytes: smallSegmentBytes };
const replicated = { ...fronts, brokers: 3, sets: ['createTopicsOnUse=true'] } as const;

async function envOf(cluster: LocalCluster): Promise<Record<string, string>> {
  const leader = await cluster.leader();
  const brokers = cluster.brokers.toSorted((a, b) => Number(b.name === leader) - Number(a.name === leader));
  return {
    CLIENTS_AMQP: brokers.map(({ amqpAddress }) => amqpAddress).join(),
    CLIENTS_STOMP: brokers.map(({ stompAddress }) => stompAddress).join(),
    CLIENTS_DEAD_LETTERS: '%DLQ%queue-',
    CLIENTS_CLI: fileURLToPath(new URL('../../../src/cli/main.js', import.meta.url)),
    CLIENTS_NAMESRV: cluster.namesrvAddresses.join(),
    CLIENTS_ECHOES: echoTopics.join(),
  };
}

export async function plain(logDir: string, runs: readonly Run[]): Promise<void> {
  await using cluster = await LocalCluster.start({ ...replicated, mqtt: true, logDir });
  await cluster.createTopic({ name: 'fifo', type: 'FIFO', queues: 4 });
  await using flotilla = await connect({ addresses: cluster.namesrvAddresses });
  // With the default delays, this case would need 46 minutes for its 17 attempts.
  await flotilla.admin.updateGroup({
    name: 'queue-qpid-jms-dead-letters',
    retry: { kind: 'list', delaysMs: [1] },
  });
  await using _echoes = await startEchoes(cluster);
  for (const run of runs) await run.against({ env: await envOf(cluster) });
}

/** One broker with optional TLS, and a user who may only use the cases' topics and their consumer groups. */
export async function secured(logDir: string, runs: readonly Run[]): Promise<void> {
  const { env, root, user, caFile } = writeSecrets(logDir);
  const sets = ['createTopicsOnUse=false'];
  await using cluster = await LocalCluster.start({ ...fronts, brokers: 1, sets, logDir, env });
  await using flotilla = await connect({ addresses: cluster.namesrvAddresses, credentials: root });
  const { admin } = flotilla;
  const rule = { effect: 'allow', match: 'prefix' } as const;
  await admin.createTopic({ name: 'forbidden' });
  await admin.users.set(user);
  for (const name of ['queue-', 'jms-'])
    await admin.users.setRule(user.name, { ...rule, resource: 'group', name, actions: ['sub'] });
  for (const { name, cases, against } of runs) {
    await admin.users.setRule(user.name, { ...rule, resource: 'topic', name, actions: ['pub', 'sub'] });
    for (const each of cases) await admin.createTopic({ name: `${name}-${each}` });
    await against({
      env: {
        CLIENTS_AMQP: cluster.brokers[0]?.amqpAddress ?? '',
        CLIENTS_STOMP: cluster.brokers[0]?.stompAddress ?? '',
        CLIENTS_ACCESS_KEY: user.name,
        CLIENTS_SECRET_KEY: user.secretKey,
        CLIENTS_CA_FILE: caFile,
      },
    });
  }
}

/** A killed broker stays down until the next kill or program, so clients must recover without it. */
export async function failover(logDir: string, runs: readonly Run[]): Promise<void> {
  await using cluster = await LocalCluster.start({ ...replicated, logDir });
  const restore = async (): Promise<void> => {
    for (const { name, running } of cluster.brokers) if (!running) cluster.restart(name);
    await cluster.waitReady();
  };
  const killLeader = async (): Promise<void> => {
    await restore();
    await cluster.kill(await cluster.leader());
  };
  for (const run of runs) {
    await restore();
    await run.against({ env: await envOf(cluster), killLeader });
  }
}

export async function artemis(cwd: string, runs: readonly Run[]): Promise<void> {
  assert(artemisServer.build.every(buildIfChanged), 'Artemis could not be built');
  const address = `127.0.0.1:${await freePort()}`;
  const [command, ...args] = artemisServer.run;
  const server = spawn(command, [...args, address], { cwd, stdio: ['pipe', 'pipe', 'inherit'] });
  try {
    await soon(once(server.stdout, 'data'), 120_000, 'Artemis starts');
    const env = { CLIENTS_AMQP: address, CLIENTS_STOMP: address, CLIENTS_DEAD_LETTERS: 'dead::DLQ.' };
    for (const run of runs) await run.against({ env });
  } finally {
    server.kill('SIGKILL');
  }
}
