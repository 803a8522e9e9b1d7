import test from 'ava';
import { factsOf } from '../../chaos/checks/facts.ts';
import { checks, judgeHistory, type RunLimits } from '../../chaos/checks/run-checks.ts';
import { HistoryError, type HistoryEvent } from '../../chaos/history/events.ts';
import { RunRandom } from '../../chaos/history/random.ts';
import { corruptorsOfClassic, withClassicClients } from './support/classic.ts';
import { corruptors, type Corruptor } from './support/corrupt.ts';
import { corruptorsOfStorage } from './support/corrupt-storage.ts';
import { corruptorsOfKinds } from './support/corrupt-kinds.ts';
import { corruptorsOfMqtt, mqttHistory } from './support/mqtt.ts';
import { corruptorsOfProcessing, processingHistory } from './support/processing.ts';
import { ReferenceModel } from './support/model.ts';
import { seed as firstSeed } from '../support/seed.ts';

const limits: RunLimits = { maxUnavailableMs: 60_000, minFaults: 0, minAcknowledged: 1, minReplicas: 3 };
/** The number of histories of each kind. Set CHAOS_TEST_HISTORIES for more. */
const histories = Number(process.env['CHAOS_TEST_HISTORIES'] ?? 250);
const steps = 60;

function legalHistory(random: RunRandom): HistoryEvent[] {
  return withClassicClients(new ReferenceModel(random).run(steps), random);
}

function historyFor(corruptor: Corruptor, random: RunRandom): HistoryEvent[] {
  if (corruptorsOfProcessing.includes(corruptor)) return processingHistory(random);
  return corruptorsOfMqtt.includes(corruptor) ? mqttHistory(random) : legalHistory(random);
}

test('legal histories pass all checks', (t) => {
  t.log(`TEST_SEED=${firstSeed}`);
  for (let seed = firstSeed; seed < firstSeed + histories; seed++) {
    const report = [legalHistory, mqttHistory, processingHistory]
      .map((generate) => judgeHistory(generate(new RunRandom(seed)), limits))
      .find(({ verdict }) => verdict !== 'valid');
    if (report !== undefined) {
      t.fail(
        `seed ${seed}: ${report.verdict} ${JSON.stringify(report.reasons)} ${JSON.stringify(report.results)}`,
      );
      return;
    }
  }
  t.pass();
});

const all = [
  ...corruptors,
  ...corruptorsOfKinds,
  ...corruptorsOfClassic,
  ...corruptorsOfStorage,
  ...corruptorsOfMqtt,
  ...corruptorsOfProcessing,
];

test('every check detects a corrupted history', (t) => {
  t.deepEqual(
    checks.map(({ id }) => id).filter((id) => !all.some((corruptor) => corruptor.id === id)),
    [],
  );
});

for (const corruptor of all) {
  const { id, name } = corruptor;
  test(`check ${id} always notices when ${name}`, (t) => {
    t.log(`TEST_SEED=${firstSeed}`);
    const check = checks.find((candidate) => candidate.id === id) ?? t.fail(`there is no check ${id}`);
    let corrupted = 0;
    for (let seed = firstSeed; seed < firstSeed + histories; seed++) {
      const random = new RunRandom(seed);
      const events = historyFor(corruptor, random);
      if (!corruptor.corrupt(events, random)) continue;
      corrupted++;
      const facts = factsOf(events);
      if (facts instanceof HistoryError || check.run(facts, limits).found === 0) {
        t.fail(`seed ${seed}: ${id} did not notice`);
        return;
      }
    }
    // A corruptor applies to nearly every history. One that never applies proves nothing.
    t.true(corrupted > histories / 2, `only ${corrupted} histories were corrupted`);
  });
}
