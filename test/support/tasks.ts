import { silentSink } from '../../src/commitlog/log-sink.ts';
import type { TaskDeps } from '../../src/runtime/tasks.ts';

export function rethrow(error: unknown): never {
  throw error;
}

/** Fails the test file if a background task has a fatal error. */
export const failOnFatal: Omit<TaskDeps, 'clock'> = { logger: silentSink, onFatal: rethrow };
