import type { ChildProcess } from 'node:child_process';
import test from 'ava';
import { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { flotilla } from '../cli/flotilla.ts';
import { runProgram } from '../support/official/program.ts';
import { buildFirstRelease, hasFirstRelease } from './first-release.ts';
import type { ClientRun, ClientRunReport } from './official-run.ts';

const run: Omit<ClientRun, 'sendTo' | 'receiveFrom'> = {
  topic: 'orders',
  consumer: 'simple',
  total: 1_000_000,
  pauseMs: 100,
  filter: { kind: 'tag', expression: '*' },
  wanted: '',
};

/** A shallow clone has no first release. */
(hasFirstRelease() ? test.serial : test.skip)(
  'the unmodified client sees no error and loses nothing while a cluster changes from the first release to this one, back, and again',
  async (t) => {
    t.timeout(420_000);
    const firstRelease = buildFirstRelease();
    const cluster = await LocalCluster.start({
      brokers: 3,
      segmentBytes: 16 << 20,
      namesrvCount: 2,
      program: firstRelease,
    });
    t.teardown(async () => cluster.stop());
    await cluster.createTopic({ name: run.topic, queues: 8 });
    const env = { FLOTILLA_NAMESRV: cluster.namesrvAddresses.join(',') };

    const [nameServer] = cluster.namesrvs;
    if (nameServer === undefined) throw new Error('no NameServer');

    /** One process after the other, as docs/operations/upgrade.md says. */
    const change = async (
      processes: readonly { readonly name: string }[],
      program?: string,
    ): Promise<void> => {
      for (const { name } of processes) {
        await cluster.kill(name, 'SIGTERM');
        cluster.restart(name, program);
        await cluster.waitReady({ name });
        const { code, stdout, stderr } = await flotilla(['cluster', 'health', '--wait', '60s'], env);
        t.is(code, 0, `${name}: ${stdout}${stderr}`);
      }
    };

    // NameServers first: this client knows only one address.
    await change(cluster.namesrvs);
    const endpoints = nameServer.address;
    const seen: ClientRunReport[] = [];
    let client: ChildProcess | undefined;
    let changes: Promise<void> | undefined;
    const changeAll = async (): Promise<void> => {
      await change(cluster.brokers);
      await change(cluster.brokers, firstRelease);
      await change(cluster.brokers);
    };
    const task = { ...run, sendTo: endpoints, receiveFrom: endpoints };
    const program = new URL('official-run.js', import.meta.url);
    await runProgram(t, { program, task }, (report: ClientRunReport, child) => {
      client = child;
      if (report.kind !== 'progress') seen.push(report);
      // The client is already sending.
      changes ??= changeAll().finally(() => client?.send('stop'));
      if (report.kind === 'sent') child.send('receive');
      return report.kind === 'received';
    });
    await changes;
    const [sent, received] = seen;
    t.log(sent);
    t.like(sent, { kind: 'sent', errors: [] });
    t.true(sent?.kind === 'sent' && sent.acknowledged > 1000);
    t.like(received, { kind: 'received', lost: 0, foreign: 0 });
  },
);
