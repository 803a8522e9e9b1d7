function distance(a: string, b: string): number {
  let previous = Array.from({ length: b.length + 1 }, (_, column) => column);
  for (let row = 1; row <= a.length; row += 1) {
    const current = [row];
    for (let column = 1; column <= b.length; column += 1) {
      const substitution = (previous[column - 1] ?? 0) + (a[row - 1] === b[column - 1] ? 0 : 1);
      current.push(Math.min(substitution, (previous[column] ?? 0) + 1, (current[column - 1] ?? 0) + 1));
    }
    previous = current;
  }
  return previous[b.length] ?? 0;
}

/**
 * Returns the candidate that is most similar to the misspelled `text`. Returns undefined if even the best candidate differs in
 * more than about a third of the characters.
 */
export function nearest(text: string, candidates: Iterable<string>): string | undefined {
  let best: string | undefined;
  let bestDistance = Math.min(text.length - 1, Math.max(2, Math.floor(text.length / 3))) + 1;
  for (const candidate of candidates) {
    const steps = distance(text.toLowerCase(), candidate.toLowerCase());
    if (steps < bestDistance) [best, bestDistance] = [candidate, steps];
  }
  return best;
}

/** Returns a "did you mean" suffix for a message about an unknown name, or an empty string if no name is similar. */
export function didYouMean(wanted: string, names: readonly string[]): string {
  const meant = names.includes(wanted) ? undefined : nearest(wanted, names);
  return meant === undefined ? '' : `, did you mean "${meant}"?`;
}

const letters = (text: string): string => text.toLowerCase().replaceAll(/[^a-z0-9]/g, '');

/**
 * Returns the configuration key that a misspelled environment variable probably refers to, or undefined if no key is similar. A
 * name still matches if it has `_` instead of `__`, has one or two wrong letters, or lacks the key's section prefix.
 */
export function typoOf(name: string, keys: Iterable<string>): string | undefined {
  const typed = letters(name);
  for (const key of keys) {
    const whole = letters(key);
    const last = letters(key.slice(key.lastIndexOf('.') + 1));
    if (typed === last || distance(typed, whole) <= Math.max(1, Math.floor(whole.length / 7))) return key;
  }
  return undefined;
}
