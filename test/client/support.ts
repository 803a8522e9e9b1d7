import type { ExecutionContext } from 'ava';
import type { Flotilla, Hooks, Message } from '../../src/client/index.ts';
import { fakeFlotilla, type FakeFlotilla, type FakeOptions } from '../../src/testing/index.ts';

export type Failure = Parameters<NonNullable<Hooks['failed']>>[0];

/** A client with a broker of its own, and the calls of its hook `failed`. Both end with the test. */
export async function brokerWith(
  t: ExecutionContext,
  ...topics: NonNullable<FakeOptions['topics']>
): Promise<{ flotilla: FakeFlotilla; failures: Failure[] }> {
  const failures: Failure[] = [];
  const flotilla = await fakeFlotilla({ topics, hooks: { failed: (failure) => failures.push(failure) } });
  t.teardown(() => flotilla.close({ drainMs: 0 }));
  return { flotilla, failures };
}

export const numbers = (count: number): number[] => [...Array(count).keys()];

/** Stores the messages `0`, `1` and so on. */
export async function fill(
  flotilla: Flotilla,
  topic: string,
  count: number,
  messageGroup?: string,
): Promise<void> {
  await flotilla.sendBatch(
    topic,
    numbers(count).map((number) => ({ value: String(number), messageGroup })),
  );
}

/** Waits for the first dead letter of a consumer group. */
export async function firstDeadLetter(flotilla: Flotilla, group: string): Promise<Message> {
  for (;;) {
    const queues = await flotilla.admin.deadLetters(group);
    const [letter] =
      queues.length === 0
        ? []
        : await flotilla.reader(`%DLQ%${group}`).pull({ queueId: 0, offset: 0 }, { waitMs: 1000 });
    if (letter !== undefined) return letter;
  }
}

/** Returns the process warnings that the work causes and that match. */
export async function warningsOf(pattern: RegExp, work: () => Promise<unknown>): Promise<readonly string[]> {
  const warnings: string[] = [];
  const note = ({ message }: Error): void => void warnings.push(message);
  process.on('warning', note);
  await work();
  await new Promise((resolve) => setImmediate(resolve));
  process.off('warning', note);
  return warnings.filter((warning) => pattern.test(warning));
}
