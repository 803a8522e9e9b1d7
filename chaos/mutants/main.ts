import { Command, InvalidArgumentError } from 'commander';
import { mutants } from './catalog.ts';
import { searchLayer, simLayer, unitLayer, type Layer, type SeedRange } from './layers.ts';
import type { Mutant } from './mutant.ts';
import { formatResult, formatTable } from './report.ts';
import { allKilled, runMutants } from './runner.ts';
import { ScratchCopy } from './workshop.ts';

interface Flags {
  readonly only?: readonly string[];
  readonly layers: readonly string[];
  readonly simSeeds: SeedRange;
  readonly allLayers?: true;
  readonly baseline: boolean;
}

function range(text: string): SeedRange {
  const [from = NaN, to = NaN] = /^(\d+)\.\.(\d+)$/.exec(text)?.slice(1).map(Number) ?? [];
  if (!(from <= to)) throw new InvalidArgumentError('not a range like 1..300');
  return { from, to };
}

const program = new Command('mutants')
  .description('Inject known bugs into a copy of the code, and check that the tests detect each one.')
  .option('--only <what...>', 'select mutants by bug id (B11), part of a name, or file path')
  .option(
    '--layers <names...>',
    'test layers to run (unit, search, sim); the first to detect a mutant ends its run',
    ['unit', 'search', 'sim'],
  )
  .option('--sim-seeds <a..b>', 'simulation seeds to run for each mutant', range, { from: 1, to: 300 })
  .option('--all-layers', 'run every layer, even after one has detected the mutant')
  .option('--no-baseline', 'skip the check that the tests pass without a mutant')
  .action(async (flags: Flags) => {
    process.exitCode = await main(flags);
  });

/** Returns the exit code: 0 if all mutants were killed, 1 if one survived or is broken, and 2 if the run is inconclusive. */
async function main(flags: Flags): Promise<number> {
  const chosen = mutants.filter((mutant) => isChosen(mutant, flags.only));
  const layers = [unitLayer, searchLayer, simLayer(flags.simSeeds)].filter(({ name }) =>
    flags.layers.includes(name),
  );
  if (chosen.length === 0 || layers.length === 0) {
    console.log('no mutant matches --only, or no layer matches --layers');
    return 2;
  }
  const workshop = new ScratchCopy();
  process.once('exit', () => workshop[Symbol.dispose]());
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130));
  await workshop.checkTogether(chosen);
  if (flags.baseline && !(await isGreen(workshop.dir, layers))) return 2;
  let done = 0;
  const results = await runMutants(chosen, workshop, {
    layers,
    allLayers: flags.allLayers ?? false,
    onResult: (result) =>
      console.log(`${String(++done).padStart(3)}/${chosen.length} ${formatResult(result)}`),
  });
  console.log(`\n${formatTable(results)}`);
  const noticed = results.filter((result) => allKilled([result])).length;
  console.log(`\n${noticed} of ${results.length} noticed`);
  return allKilled(results) ? 0 : 1;
}

function isChosen(mutant: Mutant, only: readonly string[] | undefined): boolean {
  if (only === undefined) return true;
  return only.some(
    (what) => what === mutant.bug || mutant.name.includes(what) || mutant.file.startsWith(what),
  );
}

/** Checks that the layers pass without a mutant, because a test that already fails would appear to kill every mutant. */
async function isGreen(dir: string, layers: readonly Layer[]): Promise<boolean> {
  for (const layer of layers) {
    const kill = await layer.hunt(dir, undefined);
    if (kill === undefined) continue;
    console.log(
      `${layer.name} fails without a mutant${kill.seeds === undefined ? '' : ` in run ${kill.seeds}`}: ${kill.by}`,
    );
    return false;
  }
  return true;
}

await program.parseAsync();
