import { clients } from '../../../chaos/host/layout.ts';
import type { ChaosHost } from '../../../chaos/host/chaos-host.ts';
import { limitBandwidth } from '../../../chaos/host/network/bandwidth.ts';
import { flapping } from '../../../chaos/host/network/flapping.ts';
import { probeLink } from '../../../chaos/host/network/probe-link.ts';
import { dropLinks, halfOpen, losePackets, resetLinks } from '../../../chaos/host/network/link-rules.ts';
import { cut, isolate, oneWay } from '../../../chaos/host/network/links.ts';
import { waitFor } from '../../../chaos/host/wait.ts';
import type { ExecutionContext } from 'ava';
import { StubProcess, script } from './stub-process.ts';
import { hostTest, injected, sharedHost } from './support.ts';

const port = '7000';
const shared = sharedHost('tnet');

async function conversation(
  t: ExecutionContext,
  host: ChaosHost,
  { from, to }: { from: string; to: string },
): Promise<{ server: StubProcess; talker: StubProcess }> {
  const address = host.layout.address(to);
  const server = await StubProcess.run(t, 'server', {
    command: [...host.launch(to), ...script('echo'), address, port],
  });
  const talker = await StubProcess.run(t, 'talker', {
    command: [...host.launch(from), ...script('talker'), address, port],
  });
  return { server, talker };
}

async function reaches(host: ChaosHost, from: string, to: string): Promise<boolean> {
  return (await probeLink(host.network, { from, to }, { count: 1, timeoutMs: 4000 })).responses === 1;
}

async function isCutOff(host: ChaosHost, from: string, to: string): Promise<boolean> {
  return (await probeLink(host.network, { from, to }, { count: 1, timeoutMs: 100 })).responses === 0;
}

function roundTrip(line: string): number {
  return Number(line.split(' ')[1]);
}

hostTest(
  'an isolated broker is cut off, even on open connections, until the fault is healed',
  ['isolate'],
  async (t) => {
    const host = await shared();
    const { talker } = await conversation(t, host, { from: 'b1', to: 'b0' });
    const { nodes } = host.layout;
    const partition = await injected(t, dropLinks(host.network, 'isolate', isolate('b0', nodes)));
    for (const node of ['b1', 'b2', clients]) {
      t.true(await isCutOff(host, 'b0', node));
      t.true(await isCutOff(host, node, 'b0'));
    }
    t.true(await reaches(host, 'b1', 'b2'));
    t.true(await reaches(host, clients, 'b1'));
    await partition.heal();
    t.true(await reaches(host, 'b0', 'b1'));
    // Data on the open connection was delayed for the length of the cut, which is six attempts of 100 ms.
    await talker.line(() => talker.lines.some((line) => roundTrip(line) > 500));
  },
);

hostTest('a one-way cut drops packets of one direction only', ['one-way'], async (t) => {
  const host = await shared();
  const partition = await injected(t, dropLinks(host.network, 'one-way', oneWay(['b0'], ['b1'])));
  // Its outgoing packets arrive, but the responses to them are lost.
  t.true(await reaches(host, 'b0', 'b2'));
  t.true(await isCutOff(host, 'b0', 'b1'));
  const { evidence } = await partition.effect();
  t.regex(evidence, /^packets matched: b0>b1 \d+$/u);
  await partition.heal();
  t.true(await reaches(host, 'b0', 'b1'));
});

hostTest('a fault whose packet rules were removed is not effective', ['isolate'], async (t) => {
  const host = await shared();
  const partition = await injected(t, dropLinks(host.network, 'isolate', cut(['b0'], ['b1'])));
  const { evidence } = await partition.effect();
  await host.network.run('b0', ['nft', 'flush', 'ruleset']);
  const { effective } = await partition.effect();
  t.false(effective, evidence);
  await partition.heal();
});

hostTest('overlapping faults heal one by one', ['isolate', 'split'], async (t) => {
  const host = await shared();
  const first = await injected(t, dropLinks(host.network, 'isolate', cut(['b0'], ['b1', 'b2'])));
  const second = await injected(t, dropLinks(host.network, 'split', cut(['b0'], ['b1'])));
  await first.heal();
  t.true(await reaches(host, 'b0', 'b2'));
  t.true(await isCutOff(host, 'b0', 'b1'));
  await second.heal();
  t.true(await reaches(host, 'b0', 'b1'));
});

hostTest('a flapping link goes up and down until it is healed', ['flapping'], async (t) => {
  const host = await shared();
  const fault = flapping(dropLinks(host.network, 'isolate', cut(['b0'], ['b1'])), { onMs: 600, offMs: 600 });
  const flaps = await fault.inject();
  t.false((await flaps.effect()).effective, 'no round has ended yet');
  const state = async (cutOff: boolean): Promise<boolean> => {
    // Require three in a row, which rules out the gap between two rounds.
    for (let i = 0; i < 3; i++) if ((await isCutOff(host, 'b0', 'b1')) !== cutOff) return false;
    return true;
  };
  for (const cutOff of [true, false])
    await waitFor('each state', async () => state(cutOff), { timeoutMs: 20_000 });
  await waitFor('a round', async () => (await flaps.effect()).effective, { timeoutMs: 15_000 });
  await flaps.heal();
  t.true(await reaches(host, 'b0', 'b1'));
});

hostTest('a lossy link loses some packets and delivers the others', ['loss'], async (t) => {
  const host = await shared();
  const loss = await injected(t, losePackets(host.network, cut(['b0'], ['b1']), 30));
  const { responses } = await probeLink(
    host.network,
    { from: 'b0', to: 'b1' },
    { count: 200, timeoutMs: 500 },
  );
  t.true(responses > 20 && responses < 180, `${responses} of 200 got a response`);
  await loss.heal();
});

hostTest('a reset storm ends connections on both sides', ['reset-storm'], async (t) => {
  const host = await shared();
  const { server, talker } = await conversation(t, host, { from: 'b1', to: 'b0' });
  const storm = await injected(t, resetLinks(host.network, cut(['b0'], ['b1'])));
  await talker.line(() => talker.lines.includes('lost'));
  await server.line(() => server.lines.includes('closed'));
  await storm.heal();
});

hostTest('a half-open connection is lost on one side only', ['half-open'], async (t) => {
  const host = await shared();
  const { server, talker } = await conversation(t, host, { from: 'b1', to: 'b0' });
  const half = await injected(t, halfOpen(host.network, { from: 'b1', to: 'b0' }));
  await talker.line(() => talker.lines.includes('lost'));
  t.false(server.lines.includes('closed'));
  await half.heal();
});

hostTest('a limited bandwidth makes packets wait', ['bandwidth'], async (t) => {
  const host = await shared();
  const limit = await limitBandwidth(host.network, 'b1', 200).inject();
  const { talker } = await conversation(t, host, { from: 'b1', to: 'b0' });
  // 200 bytes every 5 ms are 320 kbit/s and more.
  await talker.line(() => talker.lines.some((line) => roundTrip(line) > 100));
  const { effective, evidence } = await limit.effect();
  t.true(effective, evidence);
  await limit.heal();
  const before = talker.lines.length;
  await talker.line(() => talker.lines.slice(before).some((line) => roundTrip(line) < 50));
});
