import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildIfChanged } from '../classic/build.ts';
import { print, runProgram } from '../classic/program.ts';
import { artemisFailures, type JmsClient } from './catalog.ts';
import { artemis, failover, plain, secured, type Run } from './stages.ts';

/** Clients by name, with only their selected cases. */
type Selection = readonly (readonly [string, JmsClient])[];

const stages = { plain, secured, failover, artemis };
type Stage = keyof typeof stages;

function stagesOf(name: string): readonly Stage[] {
  if (name.startsWith('failover')) return ['failover'];
  if (['user-destinations', 'broadcast', 'scheduled-delay'].includes(name)) return ['plain'];
  if (['acl', 'wrong-secret', 'tls', 'missing-topic'].includes(name)) return ['secured'];
  return ['crossing', 'rollback-order', 'throwing-listener'].includes(name)
    ? ['plain']
    : ['plain', 'artemis'];
}

/** Returns whether all of the stage's cases passed. The logs are kept only after a failure. */
async function runStage(stage: Stage, selection: Selection): Promise<boolean> {
  const scratch = mkdtempSync(join(tmpdir(), `flotilla-jms-${stage}-`));
  const expectedFailures = stage === 'artemis' ? artemisFailures : {};
  let failed = 0;
  const runs = selection.flatMap(([name, client]): Run[] => {
    const cases = client.cases.filter((each) => stagesOf(each).includes(stage));
    const against: Run['against'] = async (target) => {
      print(`${name}, ${stage}: ${client.title}`);
      const dir = join(scratch, name);
      mkdirSync(dir);
      let kills = 0;
      const onKill = (): void => writeFileSync(join(dir, `killed-${++kills}`), '');
      const passed = await runProgram({ client, target, cases, prefix: name, dir, onKill, expectedFailures });
      print(`${name}, ${stage}: ${passed.length} passed, ${cases.length - passed.length} failed`);
      failed += cases.length - passed.length;
    };
    return cases.length > 0 ? [{ name, cases, against }] : [];
  });
  if (runs.length > 0) await stages[stage](scratch, runs);
  if (failed > 0) print(`  the logs are in ${scratch}`);
  else rmSync(scratch, { recursive: true });
  return failed === 0;
}

/** Runs the AMQP and STOMP clients against a server, and returns whether all selected cases passed. */
export async function jmsTour(server: 'flotilla' | 'artemis', selection: Selection): Promise<boolean> {
  const built = selection.filter(([name, client]) => {
    const isBuilt = client.build.every(buildIfChanged);
    if (!isBuilt) print(`${name}: could not be built`);
    return isBuilt;
  });
  let good = built.length === selection.length;
  for (const stage of server === 'artemis' ? [server] : (['plain', 'secured', 'failover'] as const))
    good = (await runStage(stage, built)) && good;
  return good;
}
