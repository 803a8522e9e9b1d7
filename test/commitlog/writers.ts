import test, { type ExecutionContext } from 'ava';
import { inlineWriter } from '../../chaos/sim/platform/inline-writer.ts';
import { threadWriter } from '../../src/commitlog/write/log-writer.ts';
import type { CommitLogOptions } from '../../src/commitlog/open/open-log.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import { systemDisk } from '../../src/runtime/disk.ts';
import { logOptions } from './helpers.ts';

export type MakeOptions = typeof logOptions;

/** Writes to the real disk without a thread, whose startup would dominate a test that reopens a log many times. */
export const threadlessWriter = inlineWriter({ disk: systemDisk, clock: systemClock, syncMs: () => 1 });

const writers: Readonly<Record<string, CommitLogOptions['writer']>> = {
  thread: threadWriter,
  inline: threadlessWriter,
};

/** The same test with each log writer; its options are like those of `logOptions`. */
export function testWithEachWriter(
  title: string,
  run: (t: ExecutionContext, logOptions: MakeOptions) => Promise<void>,
): void {
  for (const [name, writer] of Object.entries(writers))
    test(`${title} (${name})`, (t) => {
      // A writer thread that a failed test leaves open would keep the process alive.
      const closedAtEnd: typeof writer = (start, events) => {
        const port = writer(start, events);
        t.teardown(() => port.close());
        return port;
      };
      return run(t, (dir, more) => logOptions(dir, { writer: closedAtEnd, ...more }));
    });
}
