import { jumpClock, type ShiftableClock } from '../../host/process/clock-jump.ts';
import { starveCpu } from '../../host/process/cpu-starvation.ts';
import { failCalls, type FailingCalls } from '../../host/process/failing-calls.ts';
import { killProcess } from '../../host/process/kill.ts';
import { lowerLimit } from '../../host/process/limits.ts';
import { limitMemory } from '../../host/process/memory-limit.ts';
import { changeBuild } from '../../host/process/other-build.ts';
import { pauseProcess } from '../../host/process/pause.ts';
import { stopProcess } from '../../host/process/stop.ts';
import { killWorkers, pauseWorkers } from '../../host/process/worker-faults.ts';
import type { RunRandom } from '../../history/random.ts';
import type { Victim } from '../../host/fault.ts';
import type { FaultBuilder } from '../deployment/deployment.ts';

const starvedPercent = 8;
/** Even a lightly loaded broker, such as one of nine, allocates this within the shortest fault. */
const newMemoryBytesMax = 512 << 10;
/** This is fewer than a broker has open, so its next file or connection fails. */
const openFilesMax = 20;
const fileBytesMax = 4096;
/** One hour forward, one hour back, one day forward and ten years forward. */
const jumpsSeconds = [3_600, -3_600, 86_400, 10 * 365 * 86_400] as const;

/** Returns the process faults that work on any Linux host. */
export function processFaults(
  victimOf: (name: string) => Victim,
  { groupName }: { readonly groupName: string },
): ReadonlyMap<string, FaultBuilder> {
  return new Map<string, FaultBuilder>([
    ['kill', ({ victim }) => killProcess(victimOf(victim))],
    ['pause', ({ victim, random }) => pauseProcess(victimOf(victim), () => random.chance(50))],
    ['stop', ({ victim }) => stopProcess(victimOf(victim))],
    ['cpu-starvation', ({ victim }) => starveCpu(victimOf(victim), { groupName, percent: starvedPercent })],
    ['memory-limit', ({ victim }) => limitMemory(victimOf(victim), { groupName, bytes: newMemoryBytesMax })],
    ['open-files', ({ victim }) => lowerLimit(victimOf(victim), 'open-files', openFilesMax)],
    ['file-size', ({ victim }) => lowerLimit(victimOf(victim), 'file-size', fileBytesMax)],
  ]);
}

/** Returns the faults for brokers that have gateway workers. */
export function workerFaults(victimOf: (name: string) => Victim): ReadonlyMap<string, FaultBuilder> {
  return new Map<string, FaultBuilder>([
    ['kill-worker', ({ victim, random }) => killWorkers(victimOf(victim), (pids) => oneOrAll(pids, random))],
    [
      'pause-worker',
      ({ victim, random }) => pauseWorkers(victimOf(victim), (pids) => oneOrAll(pids, random)),
    ],
  ]);
}

/** A core that has lost all of its workers serves new clients itself. */
function oneOrAll(pids: readonly number[], random: RunRandom): readonly number[] {
  return random.chance(30) ? pids : [random.pick(pids)];
}

/** Returns the clock faults, for brokers that have their own clocks. */
export function clockFaults(
  victimOf: (name: string) => Victim,
  clockOf: (name: string) => ShiftableClock,
): ReadonlyMap<string, FaultBuilder> {
  return new Map<string, FaultBuilder>([
    [
      'clock-jump',
      ({ victim, random }) => jumpClock(victimOf(victim), clockOf(victim), random.pick(jumpsSeconds)),
    ],
  ]);
}

/** Returns the faults that make individual system calls fail, for brokers that were started with libfiu. */
export function callFaults(
  victimOf: (name: string) => Victim,
  failing: FailingCalls,
): ReadonlyMap<string, FaultBuilder> {
  return new Map<string, FaultBuilder>([
    ['sync-error', ({ victim }) => failCalls(victimOf(victim), failing, 'sync-error')],
    ['write-error', ({ victim }) => failCalls(victimOf(victim), failing, 'write-error')],
  ]);
}

/** @param startFrom starts a broker from the main file of another build */
export function buildFaults(
  victimOf: (name: string) => Victim,
  program: string,
  startFrom: (name: string, program: string) => void,
): ReadonlyMap<string, FaultBuilder> {
  const otherBuild: FaultBuilder = ({ victim }) =>
    changeBuild(victimOf(victim), { program, start: async () => startFrom(victim, program) });
  return new Map([['other-build', otherBuild]]);
}
