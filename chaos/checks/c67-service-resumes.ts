import type { HistoryEvent } from '../history/events.ts';
import { groupBy } from '../history/get-or-insert.ts';
import { ViolationList, type HistoryCheck } from './check.ts';
import type { Facts } from './facts.ts';
import type { Period } from './overload.ts';

/** A service has resumed after this many successful calls in a row, so that one lucky call does not count. */
export const resumedCalls = 3;
/** Every protocol lets a single call fail, and expects the client to retry. */
const failedShareMax = 0.2;

/** The calls of one service during one fault, or after it. */
interface Series extends Period {
  readonly calls: readonly HistoryEvent[];
  /** The time until the service resumed. It is 0 during a fault, and if the service never resumed. */
  readonly resumeMs: number;
  readonly problem: string | undefined;
}

/** Each service resumes soon after an overload has ended, and keeps working during the faults that promise it. */
export const serviceResumes: HistoryCheck = {
  id: 'C67',
  title: 'overload and slow infrastructure never stop the service',
  run(facts) {
    const list = new ViolationList();
    const all = seriesOf(facts);
    for (const { problem, calls } of all) {
      const lines = calls.map(({ i }) => i);
      if (problem !== undefined) list.add(problem, lines);
    }
    return list.result({
      calls: all.reduce((sum, { calls }) => sum + calls.length, 0),
      longestResumeMs: Math.max(0, ...all.map(({ resumeMs }) => resumeMs)),
    });
  },
};

/** Returns the periods in which a service violated C67. */
export function serviceFailures(facts: Facts): readonly Period[] {
  return seriesOf(facts).filter(({ problem }) => problem !== undefined);
}

function seriesOf({ tenants }: Facts): Series[] {
  const events = tenants.filter(({ f }) => f === 'service-call');
  return [...groupBy(events, ({ p }) => p).values()].map((calls) => {
    const from = Math.min(...calls.map(({ t, r }) => t - (r?.ms ?? 0) * 1e6));
    const to = Math.max(...calls.map(({ t }) => t));
    const { kind, g, v = [], r } = calls[0] ?? {};
    const { resumeMs, failure } = kind === 'during' ? judgeDuring(calls) : judgeAfter(calls, from, r?.limit);
    const error = calls.findLast(({ err }) => err !== undefined)?.err ?? 'none';
    const problem =
      failure === undefined ? undefined : `${kind} ${v.join()}, ${g} ${failure} (last error: ${error})`;
    return { from, to, calls, resumeMs, problem };
  });
}

interface Outcome {
  readonly resumeMs: number;
  readonly failure?: string;
}

function judgeDuring(calls: readonly HistoryEvent[]): Outcome {
  const failed = calls.filter(({ err }) => err !== undefined).length;
  if (failed <= failedShareMax * calls.length) return { resumeMs: 0 };
  return { resumeMs: 0, failure: `failed in ${failed} of ${calls.length} calls` };
}

function judgeAfter(calls: readonly HistoryEvent[], from: number, limitMs = 0): Outcome {
  const successes = calls.slice(calls.findLastIndex(({ err }) => err !== undefined) + 1);
  const [first] = successes;
  const failure = `did not resume within ${limitMs} ms`;
  if (first === undefined || successes.length < resumedCalls) return { resumeMs: 0, failure };
  const resumeMs = Math.round((first.t - from) / 1e6);
  return resumeMs > limitMs ? { resumeMs, failure } : { resumeMs };
}
