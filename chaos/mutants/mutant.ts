/** A deliberate bug in Flotilla's code, usually one that another system has shipped. The tests must detect it. */
export interface Mutant {
  /** The id of the reproduced bug in docs/internals/rules.md, such as `B11`, or `-` if there is none. */
  readonly bug: string;
  /** A unique description of the bug. */
  readonly name: string;
  /** A test file to run first. Name one if the runner is slow to find a test that detects the bug. */
  readonly test?: string;
  /** What the bug violates: a rule (`R3`), a history check (`C20`), or otherwise the page in docs/ that states the guarantee. */
  readonly rule: string;
  /** The path relative to the repository root. */
  readonly file: string;
  /** The text to replace. It must occur exactly once in the file, and should be short and unlikely to change. */
  readonly old: string;
  readonly new: string;
}

/**
 * Returns the file's text with the mutation applied.
 * @throws Error if `old` does not occur exactly once
 */
export function mutate(mutant: Mutant, text: string): string {
  const parts = text.split(mutant.old);
  const [before, after] = parts;
  if (parts.length !== 2 || before === undefined || after === undefined)
    throw new Error(
      `${mutant.name}: the text to replace occurs ${parts.length - 1} times in ${mutant.file}, not once`,
    );
  return before + mutant.new + after;
}
