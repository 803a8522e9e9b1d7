import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { allEnded } from '../../chaos/host/wait.ts';
import { ResourceStack } from '../../src/lifecycle/resource-stack.ts';
import { freePorts } from '../support/child.ts';
import { ServerGroup } from '../support/server-group.ts';
import type { Servers } from '../support/servers.ts';
import { mavenClassPath } from '../support/jars.ts';
import { KafkaLoad } from './kafka-load.ts';

const nodes = [1, 2, 3] as const;
/** How long the servers tolerate being paused. */
const pauseMsMax = 600_000;

/** Three local Kafka servers and a Java client that is connected to them. */
export interface KafkaCluster extends AsyncDisposable {
  /** The bootstrap address. */
  readonly address: string;
  readonly servers: Servers;
  readonly load: KafkaLoad;
}

/** Starts Kafka with its data in a new subdirectory of `parent`. The client's first command waits until the servers are ready. */
export async function startKafka(parent: string): Promise<KafkaCluster> {
  const classPath = ['-cp', await mavenClassPath('kafka')];
  await using resources = new ResourceStack();
  const group = resources.use(new ServerGroup(join(parent, 'bench-kafka-')));
  const ports = await freePorts(2 * nodes.length);
  const clusterId = `--cluster-id=${randomBytes(16).toString('base64url')}`;
  await allEnded(
    nodes.map(async (node) => {
      const config = join(group.folder, `${node}.properties`);
      await writeFile(config, propertiesOf(node, group.folder, ports));
      await promisify(execFile)('java', [
        ...classPath,
        'kafka.tools.StorageTool',
        'format',
        clusterId,
        '--feature=share.version=1',
        '-c',
        config,
      ]);
      await group.start('java', ['-Xms1g', '-Xmx1g', ...classPath, 'kafka.Kafka', config]);
    }),
  );
  const address = `127.0.0.1:${ports[0]}`;
  const load = resources.use(await KafkaLoad.start(address));
  const owned = resources.move();
  return { address, servers: group.servers, load, [Symbol.asyncDispose]: () => owned[Symbol.asyncDispose]() };
}

function propertiesOf(node: number, folder: string, ports: readonly number[]): string {
  const controllers = ports.slice(nodes.length);
  return [
    'process.roles=broker,controller',
    `node.id=${node}`,
    `controller.quorum.voters=${nodes.map((id, i) => `${id}@127.0.0.1:${controllers[i]}`).join(',')}`,
    `listeners=PLAINTEXT://127.0.0.1:${ports[node - 1]},CONTROLLER://127.0.0.1:${controllers[node - 1]}`,
    `advertised.listeners=PLAINTEXT://127.0.0.1:${ports[node - 1]}`,
    'controller.listener.names=CONTROLLER',
    'inter.broker.listener.name=PLAINTEXT',
    `log.dirs=${join(folder, `data-${node}`)}`,
    'min.insync.replicas=2',
    'auto.create.topics.enable=false',
    // Let the kernel size the socket buffers, as it does for Flotilla.
    'socket.send.buffer.bytes=-1',
    'socket.receive.buffer.bytes=-1',
    'replica.socket.receive.buffer.bytes=-1',
    // A paused cluster must not elect new leaders, fence servers or drop in-sync replicas when it resumes.
    `controller.quorum.fetch.timeout.ms=${pauseMsMax}`,
    `broker.session.timeout.ms=${pauseMsMax}`,
    `replica.lag.time.max.ms=${pauseMsMax}`,
    // Share groups get the largest window that Kafka allows, and a new member gets its partitions within a second.
    'group.share.partition.max.record.locks=10000',
    'group.share.min.heartbeat.interval.ms=500',
    'group.share.heartbeat.interval.ms=500',
    // Fewer internal partitions make the followers' fetches cheaper.
    'offsets.topic.num.partitions=1',
    'share.coordinator.state.topic.num.partitions=3',
    // Free the disk space of a deleted topic after a second instead of a minute.
    'log.segment.delete.delay.ms=1000',
    'log.initial.task.delay.ms=1000',
  ].join('\n');
}
