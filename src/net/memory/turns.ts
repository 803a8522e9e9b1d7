/** How long the deferred tasks may run in one event loop turn. */
const turnMs = 2;

const tasks: (() => void)[] = [];

/**
 * Like `setImmediate`, but spreads many tasks over several event loop turns. Node.js accepts one connection per port and turn, and
 * replication needs several turns per MiB, so long turns would starve both.
 */
export function inLaterTurn(task: () => void): void {
  if (tasks.push(task) === 1) setImmediate(runTasks);
}

function runTasks(): void {
  const endMs = performance.now() + turnMs;
  let count = 0;
  for (const task of tasks) {
    task();
    count += 1;
    if (performance.now() >= endMs) break;
  }
  tasks.splice(0, count);
  if (tasks.length > 0) setImmediate(runTasks);
}
