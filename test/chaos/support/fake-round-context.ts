import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import type { Fault } from '../../../chaos/host/fault.ts';
import { RunRandom } from '../../../chaos/history/random.ts';
import { HistoryRecorder } from '../../../chaos/history/recorder.ts';
import type { FaultBuilder } from '../../../chaos/live/deployment/deployment.ts';
import { FailoverMeter } from '../../../chaos/live/watch/failover.ts';
import { RunLedger } from '../../../chaos/live/watch/ledger.ts';
import type { RoundContext } from '../../../chaos/live/round.ts';
import type { BrokerStatus } from '../../../src/model/brokers.ts';

export const healthyStatus: BrokerStatus = {
  name: 'b0',
  group: 'g',
  role: 'leader',
  term: 3,
  leader: 'b0',
  lastIndex: 9,
  durableIndex: 9,
  commitIndex: 9,
  appliedIndex: 9,
  floorIndex: 0,
  durability: 'fsync',
  ready: true,
  faulty: false,
  damagedRanges: 0,
  seeding: undefined,
  membership: 'voter',
  problems: [],
  clockMs: 0,
};

/** A fault that only records its calls. Its methods can be overridden. */
export function notedFault(notes: string[], name: string, parts: Partial<Fault> = {}): FaultBuilder {
  return ({ victim }) => ({
    name,
    async inject() {
      notes.push(`${name} ${victim}`);
      return {
        effect: async () => ({ effective: true, evidence: 'seen' }),
        async heal() {
          notes.push(`heal ${name} ${victim}`);
        },
      };
    },
    ...parts,
  });
}

/** The environment of a round without a real cluster: three healthy brokers, of which the first is always the leader. */
export async function fakeRoundContext(
  t: ExecutionContext,
  faults: Readonly<Record<string, FaultBuilder>>,
): Promise<RoundContext & { readonly logged: readonly string[] }> {
  const folder = await mkdtemp(join(tmpdir(), 'flotilla-round-'));
  const recorder = await HistoryRecorder.create(join(folder, 'history.ndjson'));
  t.teardown(async () => {
    await recorder.close();
    await rm(folder, { recursive: true });
  });
  const nothing = async (): Promise<undefined> => undefined;
  const logged: string[] = [];
  return {
    deployment: {
      brokers: [],
      isShared: false,
      faults: new Map(Object.entries(faults)),
      createTopic: nothing,
      restore: nothing,
      ready: nothing,
      stopForDisks: nothing,
      [Symbol.asyncDispose]: nothing,
    },
    probe: {
      names: ['b0', 'b1', 'b2'],
      status: async (name) => ({ ...healthyStatus, name, role: name === 'b0' ? 'leader' : 'follower' }),
      transferLeader: async () => 'b0',
    },
    random: new RunRandom(1),
    load: { burst: () => undefined },
    meter: new FailoverMeter(new RunLedger()),
    recorder,
    ledger: new RunLedger(),
    groups: [],
    loadStartMs: Date.now(),
    readyTimes: [],
    log: (line) => logged.push(line),
    logged,
  };
}
