import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import test from 'ava';
import { idBytes } from '../../chaos/client/messages.ts';
import { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { connect } from '../../src/client/connect/connect.ts';
import { dataFormats } from '../../src/model/data-formats.ts';
import { flotilla } from '../cli/flotilla.ts';
import { connectClient } from '../fronts/mqtt/connection/clients.ts';
import { freePort } from '../support/free-port.ts';
import { within } from '../support/wait.ts';
import { buildRelease, hasRelease } from './first-release.ts';
import { Load } from './load.ts';
import { checkMqttState, storeMqttState } from './mqtt-state.ts';

/** The release that uses data format 5. */
const release = '5712960a';
const topic = 'orders';
/** How long each leader lasts. A leader that could log the progress of a cooldown does so several times in this period. */
const termMs = 5000;

/** A shallow clone does not have the release. */
(hasRelease(release) ? test.serial : test.skip)(
  'a cluster of data format 5 is upgraded under load during a cooldown, which then ends although leaders keep changing',
  async (t) => {
    t.timeout(600_000);
    const program = buildRelease(release);
    // The old release ignores an unknown environment variable, but would refuse an unknown flag.
    const mqttAddress = `127.0.0.1:${await freePort()}`;
    const place = (name: string) =>
      name === 'broker-0' ? { env: { FLOTILLA_MQTT__LISTEN: mqttAddress } } : {};
    const cluster = await LocalCluster.start({ brokers: 3, segmentBytes: 4 << 20, program, place });
    t.teardown(async () => cluster.stop());
    await cluster.createTopic({ name: topic, queues: 2 });
    const [first, ...others] = cluster.brokers;
    if (first === undefined) throw new Error('no brokers');
    const load = Load.start(t, topic, cluster, { sendMs: 60_000 });
    await load.more(100);

    const env = { FLOTILLA_NAMESRV: cluster.namesrvAddresses.join(',') };
    const must = async (command: string): Promise<void> => {
      const { code, stdout, stderr } = await flotilla(command.split(' '), env);
      t.is(code, 0, `${command}: ${stdout}${stderr}`);
    };
    const restart = async (name: string, signal: NodeJS.Signals): Promise<void> => {
      await cluster.kill(name, signal);
      cluster.restart(name);
      await cluster.waitReady({ name });
    };
    const upgrade = async (processes: readonly { readonly name: string }[]): Promise<void> => {
      for (const { name } of processes) {
        await restart(name, 'SIGTERM');
        await must('cluster health --wait 60s');
      }
    };

    const byKeys = await flotilla(
      ['consume', topic, '-g', 'keys', '--sql', 'KEYS() IS NULL', '-n', '1'],
      env,
    );
    t.not(byKeys.code, 0, 'an old broker refuses the filter instead of skipping messages');
    t.regex(byKeys.stderr, /expected AND, OR or the end/);

    await upgrade([...cluster.namesrvs, first]);
    // The refusal takes a few seconds, so it overlaps the next steps.
    const refusal = t.throwsAsync(connectClient(t, mqttAddress), { message: /closed before its CONNACK/ });
    if ((await cluster.leader()) !== first.name) await must(`cluster transfer-leader --to ${first.name}`);
    await cluster.addBroker('g1');
    await using client = await connect({ addresses: cluster.namesrvAddresses });
    const { admin } = client;
    const canShare = async (): Promise<boolean> =>
      (await admin.cluster()).groups.filter(({ format = 0 }) => format >= dataFormats.growth).length === 2;
    await within(60_000, canShare, 'the second broker group has joined');
    await must(`topic update ${topic} --spread g0,g1`);

    // The old followers would stop at a command that they do not know.
    await sleep(termMs);
    await load.more(100);
    t.true(cluster.brokers.every(({ running }) => running));
    await refusal;
    t.regex(readFileSync(first.logFile, 'utf8'), /does not use data format 6.*finalize-upgrade/);
    await upgrade(others);
    await must('cluster finalize-upgrade --group g0 --yes');
    await load.more(100);
    await load.stop();
    const isFinalized = async (): Promise<boolean> =>
      connectClient(t, mqttAddress).then(
        () => true,
        () => false,
      );
    await within(60_000, isFinalized, 'the front has learned the new data format');
    await storeMqttState(t, mqttAddress);

    const isCooldownOver = async (): Promise<boolean> => {
      await restart(await cluster.leader(), 'SIGKILL');
      await sleep(termMs);
      return (await admin.topic(topic)).config.placement?.formerOwners.length === 0;
    };
    await within(300_000, isCooldownOver, 'the cooldown ends');
    await checkMqttState(t, mqttAddress);

    const stored: string[] = [];
    for await (const { value } of client.reader(topic)) stored.push(value.subarray(0, idBytes).toString());
    t.deepEqual(load.failed, []);
    t.deepEqual(stored.toSorted(), [...load.acked].toSorted(), 'each message is stored exactly once');
  },
);
