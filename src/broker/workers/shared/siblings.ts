import { workerLostCall, type Responses, type Siblings } from '../../../gateway/siblings.ts';
import { waitAtMost } from '../../../runtime/background-value.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { method, type Link } from '../link/link.ts';
import type { Worker, Workers } from '../link/sides.ts';

/** How long the core waits for a worker. Health checks give a whole status request only 2 s. */
const responseMs = 1000;

type Call = [name: string, args: readonly unknown[]];

const askOthers = method<Call, Responses<unknown>>('siblings.askOthers');
const tellOthers = method<Call>('siblings.tellOthers');
const run = method<Call, unknown>('siblings.run');

/** Connects the core's gateway to those of its workers, and relays the calls between workers. */
export function relaySiblingCalls(
  pool: Workers,
  siblings: Siblings,
  clock: Clock,
  machineMs: () => number,
): void {
  const workersBut = (sender?: Link): Worker[] => pool.workers.filter(({ link }) => link !== sender);
  const askWorkers = (call: Call, sender?: Link): Promise<unknown>[] =>
    workersBut(sender).map((worker) => askWorker(worker, call));
  const tellWorkers = (call: Call, sender?: Link): void => {
    for (const { link } of workersBut(sender)) link.notify(run, ...call);
  };
  siblings.connect({
    ask: (...call) => collect(clock, askWorkers(call)),
    tell: (...call) => tellWorkers(call),
    machineMs,
  });
  pool.onLoss(() => {
    siblings.handle(workerLostCall.name, []);
    siblings.tell(workerLostCall);
    siblings.tellNewWorkers(workerLostCall, (): [] => []);
  });
  pool.onStart(({ link }) => {
    for (const call of siblings.snapshot()) link.notify(run, ...call);
    link.serve(askOthers, (...call) =>
      collect(clock, [Promise.resolve(siblings.handle(...call)), ...askWorkers(call, link)]),
    );
    link.serve(tellOthers, (...call) => {
      tellWorkers(call, link);
      siblings.handle(...call);
    });
  });
}

/** Connects a worker's gateway to those of the core and the other workers. */
export function joinSiblings(link: Link, siblings: Siblings, machineMs: () => number): void {
  link.serve(run, (...call) => siblings.handle(...call));
  siblings.connect({
    ask: (...call) => link.call(askOthers, ...call).catch(() => ({ results: [], isComplete: false })),
    tell: (...call) => link.notify(tellOthers, ...call),
    machineMs,
  });
}

/** Fails at once for an unresponsive worker, which still runs the call if it resumes. */
function askWorker({ link, isResponsive }: Worker, call: Call): Promise<unknown> {
  if (isResponsive) return link.call(run, ...call);
  link.notify(run, ...call);
  return Promise.reject(new Error('the gateway worker is unresponsive'));
}

async function collect(clock: Clock, calls: readonly Promise<unknown>[]): Promise<Responses<unknown>> {
  const results: unknown[] = [];
  const settled = Promise.allSettled(calls.map(async (call) => results.push(await call)));
  await waitAtMost(clock, responseMs, settled);
  return { results: [...results], isComplete: results.length === calls.length };
}
