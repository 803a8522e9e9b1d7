import test from 'ava';
import { calmStore } from '../../../chaos/sim/platform/sim-bucket.ts';
import { archiveGapProblem } from '../../../src/model/backup/archive.ts';
import { keysOf, problemsOf, replicaOf, Scenario } from './scenario.ts';

const delayUs = 10_000;

/** Returns the largest position in the names of a folder's objects. @param field which number of a name is the position */
function lastPosition({ bucket }: Scenario, folder: string, field: number): number {
  return Math.max(0, ...keysOf(bucket, folder).map((key) => Number(key.split(folder)[1]?.split('-')[field])));
}

const gapEnd = (scenario: Scenario): number => lastPosition(scenario, '/gaps/', 0);
const hasBaseAfterGap = (scenario: Scenario): boolean =>
  lastPosition(scenario, '/bases/', 1) >= gapEnd(scenario);

/** Lets the floor pass the upload during an outage of the store, as a full disk does, and then ends the outage. */
async function causeGap(scenario: Scenario): Promise<void> {
  const { archiver, log, store } = replicaOf(scenario.leader);
  const { appliedIndex } = store;
  const deletableTo = archiver.deletableTo.bind(archiver);
  scenario.bucket.downUntilUs = Infinity;
  archiver.deletableTo = () => Infinity;
  await scenario.until(() => log.floor.index > appliedIndex + 20);
  archiver.deletableTo = deletableTo;
  scenario.bucket.downUntilUs = 0;
}

test.serial('the leader reports a gap until a base follows it', async (t) => {
  const scenario = await Scenario.start();
  await causeGap(scenario);
  t.true(problemsOf(scenario.leader).includes(archiveGapProblem));
  await scenario.until(() => !problemsOf(scenario.leader).includes(archiveGapProblem), 10_000);
  t.true(gapEnd(scenario) > 0 && hasBaseAfterGap(scenario));
  t.deepEqual(await scenario.verify(), []);
});

test.serial('a new leader never appears healthy while no base follows a gap', async (t) => {
  const scenario = await Scenario.start();
  await causeGap(scenario);
  scenario.bucket.conditions = { ...calmStore, delayUs };
  await scenario.until(() => gapEnd(scenario) > 0);
  await scenario.restart();
  t.false(hasBaseAfterGap(scenario));
  const reported = new Set<string>();
  await scenario.until(() => {
    reported.add(problemsOf(scenario.leader));
    return problemsOf(scenario.leader) === '';
  });
  t.true(hasBaseAfterGap(scenario));
  t.true(reported.has(archiveGapProblem));
});

test.serial('the upload continues after a gap without waiting for the record of the gap', async (t) => {
  const scenario = await Scenario.start();
  const { bucket, cluster } = scenario;
  await causeGap(scenario);
  bucket.conditions = { ...calmStore, delayUs };
  const storedUs = new Map<string, number>();
  bucket.onChange = ({ key }) => {
    const folder = /\/(gaps|log)\//.exec(key)?.[1];
    if (folder !== undefined && !storedUs.has(folder)) storedUs.set(folder, cluster.loop.now);
  };
  await scenario.until(() => storedUs.size === 2);
  // Two consecutive uploads are three round trips apart, because each checks the store before and after it.
  t.true(Math.abs((storedUs.get('log') ?? Infinity) - (storedUs.get('gaps') ?? 0)) < 6 * delayUs);
});
