import { rm } from 'node:fs/promises';
import test from 'ava';
import { readHistory } from '../../../chaos/history/reader.ts';
import { drainGroup } from '../../../chaos/live/rounds/drain-group.ts';
import { spreadTopic } from '../../../chaos/live/rounds/spread-topic.ts';
import { mixed } from '../../../chaos/live/workloads/mixed/mixed.ts';
import { sdk } from '../../../chaos/live/workloads/sdk.ts';
import { queueIdsOf, type WorkloadKind, type WorkloadTopic } from '../../../chaos/live/workloads/workload.ts';
import { cluster, profile } from './moves.ts';
import { survive } from './short-run.ts';

test('topics of two broker groups keep their guarantees while their slices move', async (t) => {
  const rounds = [spreadTopic];
  const plan = { workload: mixed, durationMs: 3_000, minFaults: 5, rate: 60, cluster };
  const result = await survive(t, { ...plan, profile: { ...profile, rounds } });
  const owners = result.report.results.find(({ id }) => id === 'C28');
  t.true((owners?.counts['sends'] ?? 0) > 0, 'the owners of slices were judged');
  t.is(result.missing, 0);
  await rm(result.outDir, { recursive: true });
});

/** Each topic begins in a broker group of its own. */
const apart: WorkloadKind = {
  ...sdk,
  topics: (run) => sdk.topics(run).map((topic) => ({ ...topic, ofAllGroups: false })),
};

test('a drained broker group keeps its messages, and all groups of its topic are read at the end', async (t) => {
  const plan = { workload: apart, durationMs: 3_000, rate: 60, cluster };
  const result = await survive(t, { ...plan, profile: { ...profile, rounds: [drainGroup] } });
  const history = await readHistory(result.historyFile);
  const messagesIn = (topic: WorkloadTopic, part: number): number => {
    const queues = queueIdsOf(topic, part).map((queueId) => topic.firstQueue + queueId);
    const drains = history.filter(({ f, ph, k = -1 }) => f === 'drain' && ph === 'ok' && queues.includes(k));
    return new Set(drains.flatMap(({ r }) => r?.v ?? [])).size;
  };
  const stored = apart.topics('').map((topic) => [0, 1].map((part) => messagesIn(topic, part)));
  t.true(
    stored.some(([before = 0, after = 0]) => before > 0 && after > 0),
    JSON.stringify(stored),
  );
  t.is(result.missing, 0);
  await rm(result.outDir, { recursive: true });
});
