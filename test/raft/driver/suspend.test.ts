import test from 'ava';
import { silentSink } from '../../../src/commitlog/log-sink.ts';
import { toIndex, toTerm, type Message } from '../../../src/raft/core/types.ts';
import type { RaftLog } from '../../../src/raft/driver/raft-log.ts';
import { RaftNode } from '../../../src/raft/driver/raft-node.ts';
import type { StateMachine } from '../../../src/raft/driver/state-machine.ts';
import { SuspendWatch } from '../../../src/raft/driver/suspend-watch.ts';
import type { Transport } from '../../../src/raft/driver/transport/transport.ts';
import { FakeClock } from '../../support/fake-clock.ts';

const electionTimeoutMs = 2000;
const heartbeatIntervalMs = 400;

test('a suspension of the machine is noticed once, within a second, however regular the ticks were', (t) => {
  const clock = new FakeClock();
  const watch = new SuspendWatch(clock, 500);
  const seen: number[] = [];
  clock.every(25, () => {
    if (watch.check()) seen.push(clock.monotonicMs());
  });
  clock.advance(3500);
  clock.suspend(60_000);
  clock.advance(5000);
  t.deepEqual(seen, [4000]);
  clock.suspend(500);
  clock.advance(5000);
  t.deepEqual(seen, [4000], 'as much as is tolerated');
  clock.suspend(501);
  clock.advance(5000);
  t.deepEqual(seen, [4000, 14_000]);
});

const unused = (): never => {
  throw new Error('a follower that has not campaigned yet writes nothing');
};

/** An empty log of a group of three. */
function emptyLog(): RaftLog {
  const floor = { index: toIndex(0), term: toTerm(0) };
  const members = ['a', 'b', 'c'].map((id) => ({
    id,
    role: 'voter' as const,
    diskId: undefined,
    address: undefined,
  }));
  return {
    identity: { clusterId: 'c', groupId: 'g', nodeId: 'a', diskId: 'da', format: 1 },
    floor: { ...floor, config: { version: 1, members } },
    completedSyncs: 0,
    restored: {
      term: toTerm(0),
      vote: undefined,
      floor: { ...floor, config: { version: 1, members } },
      last: toIndex(0),
      applied: toIndex(0),
      terms: [],
      configs: [],
      faulty: undefined,
    },
    onWritten: () => undefined,
    onFailed: () => undefined,
    useFormat: () => undefined,
    saveHardState: unused,
    truncate: unused,
    claim: unused,
    saveCounters: unused,
    appendOwn: unused,
    termStartDraft: unused,
    configDraft: unused,
    append: unused,
    parse: unused,
    floorPayload: unused,
    parseFloor: unused,
    installFloor: unused,
    recent: unused,
    read: unused,
    fit: unused,
    canReplace: unused,
    setCommit: () => undefined,
  };
}

const idle: StateMachine = {
  apply: () => undefined,
  blocked: () => undefined,
  install: () => undefined,
  waitingBytes: 0,
  gather: () => undefined,
  proposed: () => undefined,
  refused: () => undefined,
  softChanged: () => undefined,
};

/** Returns when a follower without leader contact first requests votes. */
async function firstCampaignMs(suspendAtMs?: number): Promise<number> {
  const clock = new FakeClock();
  let campaignMs = -1;
  const transport: Transport = {
    start: () => undefined,
    setMembers: () => undefined,
    send(message: Message) {
      if (message.kind === 'preVoteReq' && campaignMs < 0) campaignMs = clock.monotonicMs();
    },
    fetch: () => Promise.reject(new Error('no fetch is expected')),
    resetLinks: () => undefined,
    deliveredPieces: () => 0,
    diskOf: () => undefined,
    found: () => undefined,
    clientAddressOf: () => undefined,
    formatsOf: () => undefined,
    linkedPeers: () => [],
    reachable: () => true,
    [Symbol.asyncDispose]: () => Promise.resolve(),
  };
  await using node = new RaftNode(
    {
      id: 'a',
      diskId: 'da',
      electionTimeoutMs,
      heartbeatIntervalMs,
      diskStallMs: 4000,
      appendBytesMax: 1 << 20,
      windowMessagesMax: 16,
      windowBytesMax: 1 << 20,
      unstableBytesMax: 1 << 20,
      uncommittedBytesMax: 1 << 20,
      leaseReads: false,
      preferredLeader: undefined,
      tickMs: 10,
      uncommittedBatchesMax: 2,
      batchBytesMax: 1 << 20,
      mailboxMax: 64,
    },
    {
      log: emptyLog(),
      transport,
      state: idle,
      clock,
      random: { nextU32: () => 0 },
      serveFetch: () => Promise.reject(new Error('no fetch is expected')),
      logger: silentSink,
      onSeed: () => undefined,
      onFatal: (error) => {
        throw error;
      },
    },
    toIndex(0),
  );
  node.start();
  if (suspendAtMs !== undefined) clock.after(suspendAtMs, () => clock.suspend(electionTimeoutMs));
  clock.advance(2 * electionTimeoutMs);
  return campaignMs;
}

test('R17 a follower that was suspended reads what is queued before it campaigns', async (t) => {
  t.is(await firstCampaignMs(), electionTimeoutMs);
  // The check at 2 s detects the suspension, on the same tick on which the node would campaign.
  t.is(await firstCampaignMs(1500), electionTimeoutMs + 2 * heartbeatIntervalMs);
});
