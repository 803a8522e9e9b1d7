// Needs real processes, because the run kills brokers and runs the operator's commands.
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import test from 'ava';
import { z } from 'zod';
import { features as allFeatures } from '../../../chaos/live/everything/everything.ts';
import { selectFeatures } from '../../../chaos/live/everything/features.ts';
import { surviveCommand } from './command-run.ts';

const reportShape = z.object({
  featurePairs: z.array(z.string()),
  results: z.array(z.object({ id: z.string(), counts: z.record(z.string(), z.number()) })),
});

test('everything keeps the bystanders working, and health reports the standby that a recovery leaves behind', async (t) => {
  // This seed selects no feature that needs root.
  const seed = 112_448;
  // Workers would triple the number of processes.
  const features = [...selectFeatures(allFeatures, seed, { workers: false })];
  const { outDir } = await surviveCommand(t, { profile: 'everything', minFaults: 2, seed, features });
  const read = async (file: string): Promise<string> => readFile(join(outDir, file), 'utf8');
  const { featurePairs, results } = reportShape.parse(JSON.parse(await read('report.json')));
  const counted = (id: string, name: string): number =>
    results.find((each) => each.id === id)?.counts[name] ?? 0;
  for (const pair of ['archive with tokens', 'lose-majority with standbys', 'redrives with tls']) {
    t.true(featurePairs.includes(pair), pair);
    t.true((await read('report.html')).includes(pair), pair);
  }
  t.is(counted('C56', 'clients'), 12);
  for (const name of ['samples', 'refusals', 'recoveries']) t.true(counted('C66', name) > 0, name);
  t.true(counted('C60', 'found') > 0);
  t.true(counted('C57', 'passed') > 0);
  t.true(counted('C57', 'failed') > 0);
  await rm(outDir, { recursive: true });
});
