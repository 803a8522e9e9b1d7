import { readFileSync } from 'node:fs';
import test from 'ava';
import { tempDir } from '../../support/temp-dir.ts';
import { field, oneRun, startScript } from '../soak/script.ts';

test.serial(
  'a sabotaged simulation fails the soak, and the printed command replays the violation',
  async (t) => {
    const flags = `--only sim --first-seed 1 --batch 4 --threads 1 --sabotage no-dedup --out ${tempDir(t)}`;
    const soak = startScript(`${oneRun} ${flags}`);
    t.is(await soak.exitCode, 4, soak.output());
    t.is(field(soak, 'seeds'), '1..4');
    const violation = `seed ${field(soak, 'FAILED: simulation seed')}: BROKEN ${field(soak, 'BROKEN')}`;
    t.true(readFileSync(field(soak, 'evidence'), 'utf8').includes(violation));
    const replay = startScript(field(soak, 'replay'));
    t.is(await replay.exitCode, 4);
    t.true(replay.output().includes(violation), violation);
  },
);
