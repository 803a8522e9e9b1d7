// A broker asks the harness to kill the application by creating an empty file, and the harness responds by writing to it. The
// files remain, so that a new leader does not repeat a request. The folder exists only while the harness serves requests.
import { createHash } from 'node:crypto';
import { statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

/** The application is killed at these messages of each consumer. The first message alone could be a readiness probe. */
const killedAt = [1, 2, 10, 100];
const timeoutMs = 10_000;
export const requestPollMs = 20;

export function requestFolder(outDir: string): string {
  return join(outDir, 'kill-requests');
}

export function isUnanswered(file: string): boolean {
  return statSync(file, { throwIfNoEntry: false })?.size === 0;
}

/** Decides which acknowledgements a broker withholds until the application is dead. */
export class KillRequests {
  readonly #folder: string;
  readonly #counts = new Map<string, number>();
  readonly #pending = new Map<string, Promise<void>>();

  constructor(outDir: string) {
    this.#folder = requestFolder(outDir);
  }

  /**
   * Counts the messages that a consumer acknowledges for the first time, and requests a kill if one is due.
   * @param afterKill runs before the withheld acknowledgements proceed, unless an earlier call has requested the kill
   * @returns a promise if the caller must withhold the acknowledgement until it resolves
   */
  withhold(consumer: string, messages: number, afterKill?: () => Promise<void>): Promise<void> | undefined {
    const before = this.#counts.get(consumer) ?? 0;
    this.#counts.set(consumer, before + messages);
    if (this.#pending.has(consumer)) return this.#pending.get(consumer);
    const name = createHash('sha256').update(consumer).digest('hex');
    const files = killedAt
      .filter((number) => before < number && number <= before + messages)
      .map((number) => join(this.#folder, `${name}.${number}`))
      .filter(create);
    if (files.length === 0) return undefined;
    const pending = responseTo(files)
      .then(afterKill)
      .finally(() => this.#pending.delete(consumer));
    this.#pending.set(consumer, pending);
    return pending;
  }
}

/** Returns false if the file exists or its folder does not. */
function create(file: string): boolean {
  try {
    writeFileSync(file, '', { flag: 'wx' });
    return true;
  } catch {
    return false;
  }
}

async function responseTo(files: readonly string[]): Promise<void> {
  const deadline = performance.now() + timeoutMs;
  while (files.some(isUnanswered) && performance.now() < deadline) await sleep(requestPollMs);
}
