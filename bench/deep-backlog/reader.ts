import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { z } from 'zod';
import { kill } from '../support/child.ts';

export const ReadRequest = z.object({
  ms: z.number(),
  /** If set, the reader starts over after this many messages. Otherwise it stops early at the end of the topic. */
  repeatAfter: z.number().optional(),
});

const ReadResult = z.object({ messages: z.number(), ms: z.number() });
export type ReadResult = z.infer<typeof ReadResult>;

/**
 * Reads a topic's oldest messages with the SDK. A real reader runs on another machine, so this one runs in its own process at
 * the lowest priority. There it delays the broker and the timing of sends as little as possible.
 */
export class BacklogReader implements AsyncDisposable {
  readonly #child: ChildProcess;
  readonly #ended = new AbortController();

  constructor({ address, topic }: { readonly address: string; readonly topic: string }) {
    const program = fileURLToPath(new URL('reader-process.js', import.meta.url));
    this.#child = spawn('nice', ['-n', '19', process.execPath, program, address, topic], {
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
      detached: true,
    });
    // With Linux autogroups, `nice` ranks a process only within its session, and a broker runs in a session of its own.
    const autogroup = `/proc/${this.#child.pid}/autogroup`;
    if (existsSync(autogroup)) writeFileSync(autogroup, '19');
    this.#child.on('error', (error) => this.#ended.abort(error)).once('exit', () => this.#ended.abort());
  }

  /** Reads as fast as possible for `request.ms`. */
  async read(request: z.infer<typeof ReadRequest>): Promise<ReadResult> {
    this.#child.send(request);
    const reply: unknown[] = await once(this.#child, 'message', { signal: this.#ended.signal }).catch(
      (cause: unknown) => {
        throw new Error('the reader process exited before it reported a result', { cause });
      },
    );
    return ReadResult.parse(reply[0]);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return kill(this.#child);
  }
}
