import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connectAsync, type MqttClient } from 'mqtt';
import { toError } from '../../../src/errors/flotilla-error.ts';
import { LocalCluster } from '../../../src/local-cluster/local-cluster.ts';
import { HeldPorts } from '../../../src/local-cluster/ports.ts';
import { within } from '../../support/wait.ts';
import { print } from '../classic/program.ts';

const waitMs = 60_000;
const settings = {
  defaults: '',
  mqttv31: 'bridge_protocol_version mqttv31',
  mqttv50: 'bridge_protocol_version mqttv50',
};

interface Observer extends Disposable {
  readonly mqtt: MqttClient;
  readonly received: readonly string[];
  waitFor(payload: string): Promise<unknown>;
}

async function observe(address: string, filter: string): Promise<Observer> {
  const mqtt = await connectAsync(`mqtt://${address}`, { reconnectPeriod: 0 });
  const received: string[] = [];
  mqtt.on('message', (_name, payload) => received.push(String(payload))).on('error', () => undefined);
  await mqtt.subscribeAsync(filter, { qos: 1 });
  return {
    mqtt,
    received,
    waitFor: (payload) => within(waitMs, () => received.includes(payload), `${filter} delivers "${payload}"`),
    [Symbol.dispose]: () => void mqtt.end(true),
  };
}

async function exchange(centerAddress: string, edgeAddress: string, root: string): Promise<void> {
  using center = await observe(centerAddress, `${root}/#`);
  using edge = await observe(edgeAddress, `${root}/#`);
  // An echo would arrive before the message that follows it in the same direction.
  const payloads = ['up', 'down', 'up-again', 'down-again'];
  for (const payload of payloads) {
    const { mqtt } = payload.startsWith('up') ? edge : center;
    await mqtt.publishAsync(`${root}/${payload}`, payload, { qos: 1, retain: true });
    await Promise.all([center.waitFor(payload), edge.waitFor(payload)]);
  }
  assert.deepEqual([center.received, edge.received], [payloads, payloads]);
  for (const address of [centerAddress, edgeAddress]) {
    using late = await observe(address, `${root}/#`);
    for (const payload of payloads) await late.waitFor(payload);
  }
}

async function checkBridge(address: string, name: string, setting: string): Promise<void> {
  using state = await observe(address, '$SYS/broker/connection/+/state');
  const held = new HeldPorts();
  const port = await held.hold();
  await held[Symbol.asyncDispose]();
  const folder = await mkdtemp(join(tmpdir(), 'flotilla-bridge-'));
  const file = join(folder, 'mosquitto.conf');
  const listener = `listener ${port} 127.0.0.1\nallow_anonymous true`;
  await writeFile(
    file,
    `${listener}\nconnection ${name}\naddress ${address}\ntopic ${name}/# both 1\n${setting}\n`,
  );
  const mosquitto = spawn('mosquitto', ['-c', file], { stdio: 'ignore', timeout: 3 * waitMs });
  try {
    await once(mosquitto, 'spawn');
    await state.waitFor('1');
    await exchange(address, `127.0.0.1:${port}`, name);
  } finally {
    mosquitto.kill('SIGKILL');
    await rm(folder, { recursive: true });
  }
  await within(waitMs, () => state.received.at(-1) === '0', "the bridge's will arrives");
}

/** Bridges Debian's Mosquitto to Flotilla with each protocol version, and returns whether all of them work. */
export async function bridgeTour(): Promise<boolean> {
  print('mosquitto-bridge: a Mosquitto that is bridged to Flotilla');
  await using cluster = await LocalCluster.start({ brokers: 3, mqtt: true });
  let isGood = true;
  for (const [name, setting] of Object.entries(settings)) {
    try {
      await checkBridge(cluster.brokers[0]?.mqttAddress ?? '', name, setting);
      print(`  ok ${name}`);
    } catch (error) {
      print(`  failed ${name}: ${toError(error).message}`);
      isGood = false;
    }
  }
  return isGood;
}
