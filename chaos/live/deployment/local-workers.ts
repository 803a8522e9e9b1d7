import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { FlotillaError } from '../../../src/errors/flotilla-error.ts';
import type { LocalBroker } from '../../../src/local-cluster/local-cluster.ts';
import { processFile, processIds, processState } from '../../host/process/process-table.ts';
import { isWorker, signalEach, startedWorkers, workersOf } from '../../host/process/workers.ts';
import { waitFor } from '../../host/wait.ts';

const markVariable = 'CHAOS_WORKERS_OF';
const pollMs = 250;
/** A worker may fail in any way under these faults. */
const exhaustions = ['cpu-starvation', 'memory-limit', 'open-files', 'file-size'];
const kills = ['kill-worker', 'pause-worker'];

type Broker = Pick<LocalBroker, 'name' | 'pid' | 'running' | 'logFile'>;

/** Checks the gateway workers of the brokers that were started with `env`. */
export class LocalWorkers implements Disposable {
  readonly #count: number;
  /** Workers inherit this variable, which identifies them after their broker is gone. */
  readonly #mark = randomUUID();
  /** How many ends of workers in each broker's log have been checked. */
  readonly #checkedEnds = new Map<string, number>();

  /** @param count the number of workers per broker */
  constructor(count: number) {
    this.#count = count;
  }

  /** An older release ignores an unknown variable, whereas it refuses an unknown key. */
  get env(): Readonly<Record<string, string>> {
    return { FLOTILLA_GATEWAY_WORKERS: String(this.#count), [markVariable]: this.#mark };
  }

  /**
   * Waits until every running broker has all of its workers, and no other worker is left.
   * @param faults the faults since the previous call
   * @throws WaitError, or FlotillaError CHECK_FAILED if a worker has ended and no fault explains that
   */
  async verify(
    brokers: () => readonly Broker[],
    timeoutMs: number,
    faults: readonly string[],
  ): Promise<void> {
    let problems: readonly string[] = [];
    const isRight = async (): Promise<boolean> => {
      problems = [...brokers().flatMap((broker) => this.#problemsOf(broker)), ...this.#orphanProblems()];
      return problems.length === 0;
    };
    await waitFor(() => problems.join('; '), isRight, { timeoutMs, everyMs: pollMs });
    for (const broker of brokers()) this.#checkEnds(broker, faults);
  }

  [Symbol.dispose](): void {
    signalEach(this.#workers(), 'SIGKILL');
  }

  /** A broker replaces a failed worker, so only its log shows the failure. */
  #checkEnds({ name, logFile }: Broker, faults: readonly string[]): void {
    const ends = logOf(logFile).match(/^.*"msg":"a gateway worker ended.*$/gmu) ?? [];
    const unexplained = ends.slice(this.#checkedEnds.get(name)).find((line) => !isExplained(line, faults));
    this.#checkedEnds.set(name, ends.length);
    if (unexplained !== undefined)
      throw new FlotillaError(
        'CHECK_FAILED',
        `a gateway worker of ${name} ended without a fault: ${unexplained}`,
      );
  }

  #problemsOf({ name, pid, running, logFile }: Broker): readonly string[] {
    if (!running || pid === undefined) return [];
    const started = startedWorkers(logOf(logFile));
    const { length } = workersOf(pid).filter((worker) => started.includes(worker));
    return length === this.#count ? [] : [`${name} has ${length} of ${this.#count} gateway workers`];
  }

  #orphanProblems(): readonly string[] {
    return this.#workers()
      .filter((pid) => !this.#isMarked(processState(pid)?.parent ?? 0))
      .map((pid) => `the gateway worker ${pid} has outlived its broker`);
  }

  #workers(): readonly number[] {
    return processIds().filter((pid) => isWorker(pid) && this.#isMarked(pid));
  }

  #isMarked(pid: number): boolean {
    return processFile(pid, 'environ').includes(`${markVariable}=${this.#mark}`);
  }
}

function logOf(file: string): string {
  return readFileSync(file, 'utf8');
}

function isExplained(line: string, faults: readonly string[]): boolean {
  // After a fork, libfiu's thread opens its pipe while the child process duplicates descriptors, which can then fail.
  if (line.includes('"cause":"spawn EBUSY"')) return true;
  const causes = line.includes('"cause":"SIGKILL"') ? [...kills, ...exhaustions] : exhaustions;
  return faults.some((fault) => causes.includes(fault));
}
