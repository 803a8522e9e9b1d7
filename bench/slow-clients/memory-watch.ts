import { readFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import type { LocalBroker, LocalCluster } from '../../src/local-cluster/local-cluster.ts';

/** A broker that grows past this size is killed, to protect a host that enforces no limit. */
const killBytes = 3 * 2 ** 30;
/** By default, Linux starts to drop packets of any connection when TCP buffers take 6 % of the memory. */
const socketBytesMax = 0.06 * totalmem();
const pageBytes = 4096;
const checkMs = 100;
const scrapeMs = 4000;
const reported =
  /^(?:process_(resident)_memory|nodejs_(heap)_used|nodejs_(external)_memory|flotilla_memory_used)_bytes(?:\{.*"(\w+)"\})? (\S+)$/gmu;

export function mebibytes(bytes: number): number {
  return Math.round(bytes / 2 ** 20);
}

/** Records the brokers' peak memory, and reports a failure if a broker exits or the host is at risk. */
export class MemoryWatch implements Disposable {
  /** The highest resident memory of each broker, in bytes. */
  readonly peaks = new Map<string, number>();
  /** The highest size of all TCP buffers of the host, which cgroup v1 does not count against the limit. */
  peakSocketBytes = 0;
  readonly #timer: NodeJS.Timeout;

  constructor(cluster: LocalCluster, fail: (reason: string) => void) {
    this.#timer = setInterval(() => {
      for (const { name, pid, running } of cluster.brokers) {
        const bytes = running ? 1024 * readNumber(`/proc/${pid}/status`, /VmHWM:\s+(\d+)/u) : 0;
        this.peaks.set(name, Math.max(this.peaks.get(name) ?? 0, bytes));
        if (!running) fail(`${name} exited`);
        if (bytes > killBytes) {
          fail(`${name} was killed because it grew past ${mebibytes(killBytes)} MiB`);
          void cluster.kill(name);
        }
      }
      const socketBytes = pageBytes * readNumber('/proc/net/sockstat', /^TCP:.* mem (\d+)/mu);
      this.peakSocketBytes = Math.max(this.peakSocketBytes, socketBytes);
      if (socketBytes > socketBytesMax) fail("the host's TCP buffers are nearly full; use fewer clients");
    }, checkMs);
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }
}

/** Returns a line that shows what a broker's memory is used for. */
export async function describeMemory({ name, adminAddress }: LocalBroker): Promise<string> {
  try {
    const response = await fetch(`http://${adminAddress}/metrics`, { signal: AbortSignal.timeout(scrapeMs) });
    const samples = [...(await response.text()).matchAll(reported)];
    const sizes = samples.map((match) => `${match.slice(1, -1).join('')} ${mebibytes(Number(match.at(-1)))}`);
    return `${name} MiB: ${sizes.join(', ')}`;
  } catch {
    return `${name} did not return its metrics within ${scrapeMs} ms`;
  }
}

function readNumber(path: string, pattern: RegExp): number {
  return Number(pattern.exec(readFileSync(path, 'latin1'))?.[1] ?? 0);
}
