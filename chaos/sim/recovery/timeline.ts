import type { SimCluster } from '../world/cluster.ts';

/** Advances the simulated time of a run. */
export interface Timeline {
  pass(ms: number): Promise<void>;
  /** Advances time until the condition holds, and fails the run if it never does. */
  until(what: string, so: () => boolean, options?: { readonly moreMs: number }): Promise<void>;
}

/** Advances time until the task settles. */
export async function finish<T>(time: Timeline, what: string, task: Promise<T>): Promise<T> {
  let isSettled = false;
  const settle = (): boolean => (isSettled = true);
  task.then(settle, settle);
  await time.until(what, () => isSettled);
  return task;
}

/** Lets the task run in the background, and fails the run if it rejects. */
export function start(cluster: SimCluster, task: Promise<unknown>): void {
  task.catch((error: unknown) => cluster.fail(error));
}
