import type { Result } from './runner.ts';

const columns = ['bug', 'mutant', 'rule', 'layer', 'detected by', 'seeds'] as const;
const byCharsMax = 100;

/** Returns one row per layer that killed the mutant, or a single row if the mutant survived or is broken. */
function rows({ mutant, kills, error }: Result): string[][] {
  const { bug, name, rule } = mutant;
  if (error !== undefined) return [[bug, name, rule, 'BROKEN', firstLine(error), '']];
  if (kills.length === 0) return [[bug, name, rule, 'SURVIVED', '', '']];
  return kills.map(({ layer, by, seeds }) => [
    bug,
    name,
    rule,
    layer,
    firstLine(by),
    seeds === undefined ? '' : String(seeds),
  ]);
}

function firstLine(text: string): string {
  const [line = ''] = text.split('\n');
  return line.length > byCharsMax ? `${line.slice(0, byCharsMax - 3)}...` : line;
}

/** Formats the results as a table for the terminal. */
export function formatTable(results: readonly Result[]): string {
  const all = [[...columns], ...results.flatMap(rows)];
  const widths = columns.map((_, i) => Math.max(...all.map((row) => row[i]?.length ?? 0)));
  return all
    .map((row) =>
      row
        .map((cell, i) => cell.padEnd(widths[i] ?? 0))
        .join('  ')
        .trimEnd(),
    )
    .join('\n');
}

/** Formats the progress line for one finished mutant. */
export function formatResult(result: Result): string {
  const { mutant, kills, error } = result;
  const what = `${mutant.bug} ${mutant.name}`;
  if (error !== undefined) return `BROKEN    ${what}: ${error}`;
  if (kills.length === 0) return `SURVIVED  ${what}`;
  const seen = kills.map(
    ({ layer, by, seeds, seconds }) =>
      `${layer}${seeds === undefined ? '' : ` at seed ${seeds}`}, ${seconds} s: ${firstLine(by)}`,
  );
  return `killed    ${what}: ${seen.join('; ')}`;
}
