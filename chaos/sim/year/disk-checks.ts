import { pageBytes } from '../platform/sim-file.ts';
import type { SimNode } from '../world/node.ts';
import type { TopicLedger } from './ledger.ts';
import { dayMs, diskBytes, segmentBytes, type YearPlan } from './plan.ts';
import type { YearWorld } from './world.ts';

const softLimitBytes = 0.9 * diskBytes;
/** The allowance for everything except messages: the active segment, a snapshot, indexes, and partly used pages. */
const overheadBytes = 4 * segmentBytes;
/** The allowance for files and directories in a silent cluster. It is less than one for each topic that a year creates and deletes. */
const namesMax = 130;
/** After this much silence, only the messages that a reader or a retention setting holds may be left. */
export const silenceMs = 14 * dayMs;

/** Checks that each running broker's disk usage is bounded (C48). */
export class DiskChecks {
  readonly #plan: YearPlan;
  readonly #world: YearWorld;
  readonly #topics: ReadonlyMap<string, TopicLedger>;

  constructor(plan: YearPlan, world: YearWorld, topics: ReadonlyMap<string, TopicLedger>) {
    this.#plan = plan;
    this.#world = world;
    this.#topics = topics;
  }

  /** The disk is below the soft limit, and no reader keeps the log above `maxBytes` and two segments. */
  afterWork(): Promise<void> {
    const logMax = this.#plan.options.retention.maxBytes + 2 * segmentBytes;
    return this.#check((node) => {
      if (node.platter.usedBytes >= softLimitBytes) return 'is above the soft limit';
      return (usageOf(node).get('commitlog') ?? 0) > logMax
        ? `has more than ${logMax} bytes of log`
        : undefined;
    });
  }

  /** Little more than the promised messages is left. A queue is trimmed from its start, so they also hold their successors. */
  afterSilence(): Promise<void> {
    let heldBytes = 0;
    for (const topic of this.#topics.values()) {
      const { messages } = topic;
      const first = messages.findIndex(
        (each) => topic.promiseFor(each, this.#world.nowMs - silenceMs) !== undefined,
      );
      if (first >= 0) heldBytes += messages.slice(first).reduce((sum, { bytes }) => sum + bytes, 0);
    }
    return this.#check(({ platter }) =>
      platter.usedBytes > 1.25 * heldBytes + overheadBytes
        ? `uses ${platter.usedBytes} bytes for ${heldBytes} bytes of messages`
        : undefined,
    );
  }

  /** Deleted topics and old segments have left no files or directories behind. */
  atEnd(): Promise<void> {
    return this.#check(({ platter: { names } }) => {
      const count = names.files().size + names.directories.size;
      return count > namesMax
        ? `has ${names.files().size} files and ${names.directories.size} directories`
        : undefined;
    });
  }

  async #check(problemOf: (node: SimNode) => string | undefined): Promise<void> {
    for (const node of this.#world.cluster.nodes.filter(({ absent }) => !absent))
      await this.#world.eventually(() => {
        const problem = problemOf(node);
        if (problem === undefined) return undefined;
        const usage = [...usageOf(node)].map(([name, bytes]) => `${name} ${bytes}`).join(', ');
        return `the disk of ${node.id} ${problem}: ${usage} (C48)`;
      });
  }
}

/** Returns the allocated bytes of each entry in the data directory. */
function usageOf({ platter, dataDir }: SimNode): ReadonlyMap<string, number> {
  const usage = new Map<string, number>();
  for (const [path, file] of platter.names.files()) {
    const [name = ''] = path.slice(dataDir.length + 1).split('/', 1);
    usage.set(name, (usage.get(name) ?? 0) + file.allocatedPages * pageBytes);
  }
  return usage;
}
