import type { ExecutionContext } from 'ava';
import type { ChaosHost } from '../../../chaos/host/chaos-host.ts';
import { probeLink } from '../../../chaos/host/network/probe-link.ts';
import { cut } from '../../../chaos/host/network/links.ts';
import { PacketRelay } from '../../../chaos/host/network/packet-relay.ts';
import {
  copyPackets,
  damageLinks,
  delayLinks,
  reorderPackets,
  stallLinks,
} from '../../../chaos/host/network/relay-faults.ts';
import { waitFor } from '../../../chaos/host/wait.ts';
import { StubProcess, script } from './stub-process.ts';
import { hostTest, injected, sharedHost } from './support.ts';

const port = '7000';
const shared = sharedHost('trelay');
const link = { from: 'b1', to: 'b0' };

async function relayOf(t: ExecutionContext, host: ChaosHost): Promise<PacketRelay> {
  const relay = await PacketRelay.start(host.network, 7);
  t.teardown(async () => relay[Symbol.asyncDispose]());
  return relay;
}

/** Opens a connection before the relay intercepts the traffic. */
async function talkerOf(t: ExecutionContext, host: ChaosHost): Promise<StubProcess> {
  const address = host.layout.address('b0');
  await StubProcess.run(t, 'server', { command: [...host.launch('b0'), ...script('echo'), address, port] });
  return StubProcess.run(t, 'talker', {
    command: [...host.launch('b1'), ...script('talker'), address, port],
  });
}

function roundTrip(line: string): number {
  return Number(line.split(' ')[1]);
}

hostTest('a slow link delays packets, even on open connections', ['latency'], async (t) => {
  const host = await shared();
  const talker = await talkerOf(t, host);
  const relay = await relayOf(t, host);
  const slow = await injected(
    t,
    delayLinks({ network: host.network, relay }, [link], { delayMs: 80, jitterMs: 20 }),
  );
  await talker.line(() => talker.lines.some((line) => roundTrip(line) >= 80));
  t.false(talker.lines.includes('lost'));
  const other = { from: 'b1', to: 'b2' };
  const fast = async (): Promise<boolean> => {
    const { fastestMs } = await probeLink(host.network, other, { count: 1, timeoutMs: 1000 });
    return fastestMs !== undefined && fastestMs < 80;
  };
  await waitFor('other links are as fast as before', fast, { timeoutMs: 10_000 });
  await slow.heal();
  const before = talker.lines.length;
  await talker.line(() => talker.lines.slice(before).some((line) => roundTrip(line) < 40));
});

hostTest(
  'packets overtake each other on a link with jitter, and TCP restores their order',
  ['reordering'],
  async (t) => {
    const host = await shared();
    const relay = await relayOf(t, host);
    const talker = await talkerOf(t, host);
    const jitter = await reorderPackets(relay, cut(['b0'], ['b1']), 40).inject();
    const before = talker.lines.length;
    await talker.line(() => talker.lines.length > before + 40);
    const { effective, evidence } = await jitter.effect();
    t.true(effective, evidence);
    t.false(talker.lines.includes('wrong'));
    await jitter.heal();
  },
);

hostTest('a stalled link holds all packets and then delivers them in a burst', ['stall'], async (t) => {
  const host = await shared();
  const relay = await relayOf(t, host);
  const talker = await talkerOf(t, host);
  const stall = await injected(t, stallLinks({ network: host.network, relay }, [link]));
  const { seen } = await relay.counts(link);
  await waitFor('packets in the stalled link', async () => (await relay.counts(link)).seen > seen + 3, {
    timeoutMs: 10_000,
  });
  await stall.heal();
  const after = await relay.counts(link);
  await waitFor('delivery of everything', async () => (await relay.counts(link)).delivered >= after.seen, {
    timeoutMs: 10_000,
  });
  await talker.line(() => talker.lines.some((line) => roundTrip(line) >= 50));
  t.false(talker.lines.includes('lost'));
});

hostTest('damaged bytes reach the application, since TCP does not notice them', ['corruption'], async (t) => {
  const host = await shared();
  const relay = await relayOf(t, host);
  const talker = await talkerOf(t, host);
  const damage = await damageLinks(relay, [link], 20).inject();
  await talker.line(() => talker.lines.includes('wrong'));
  const { effective, evidence } = await damage.effect();
  t.true(effective, evidence);
  await damage.heal();
});

hostTest('duplicated packets do not disturb TCP', ['duplication'], async (t) => {
  const host = await shared();
  const relay = await relayOf(t, host);
  const talker = await talkerOf(t, host);
  const copies = await copyPackets(relay, [link], 50).inject();
  const before = talker.lines.length;
  await talker.line(() => talker.lines.length > before + 30);
  const { effective, evidence } = await copies.effect();
  t.true(effective, evidence);
  t.false(talker.lines.includes('wrong'));
  await copies.heal();
});
