import { workUnits, type TextScan } from '../meter.ts';

/** Whether each escape character in a LIKE pattern is followed by a character to escape. */
export function hasCompleteEscapes(pattern: string, escape: string): boolean {
  let isEscaped = false;
  for (const character of pattern) isEscaped = !isEscaped && character === escape;
  return !isEscaped;
}

/** A set of positions in a pattern, with one bit each. Position n means that the first n characters other than `%` have matched. */
type Positions = Int32Array;

interface Automaton {
  /** The positions that follow a `_`. */
  readonly afterAny: Positions;
  /** The positions that follow each literal character, by code point. */
  readonly afterLiteral: ReadonlyMap<number, Positions>;
  /** The positions that have a `%`. */
  readonly repeating: Positions;
  readonly end: number;
}

/** Node.js searches for a longer substring in time that is proportional to the product of both lengths. */
const linearSearchCharsMax = 250;

export function compileContains(wanted: string): TextScan {
  return { accepts: (text) => text.includes(wanted), unitsPerChar: searchUnits(wanted) };
}

function searchUnits({ length }: string): number {
  return workUnits.scannedChar + (length > linearSearchCharsMax ? length >> 2 : 0);
}

export function compileLike(pattern: string, escape: string | undefined): TextScan {
  const literals = literalsOf(pattern, escape);
  if (literals !== undefined) {
    const searched = literals.slice(1, -1).map(searchUnits);
    return { accepts: inSequence(literals), unitsPerChar: Math.max(0, ...searched) };
  }
  const automaton = automatonOf(pattern, escape);
  return {
    accepts: shiftAnd(automaton),
    unitsPerChar: workUnits.scannedChar * (4 + automaton.repeating.length),
  };
}

/** Splits a pattern at each `%`. Returns undefined if it has a `_` or an unpaired surrogate, which need a search by code point. */
function literalsOf(pattern: string, escape: string | undefined): string[] | undefined {
  if (/\p{Cs}/u.test(pattern)) return undefined;
  const literals: string[] = [];
  let literal = '';
  let isEscaped = false;
  for (const character of pattern) {
    const wildcard = isEscaped ? '' : character;
    isEscaped = !isEscaped && character === escape;
    if (isEscaped) continue;
    if (wildcard === '_') return undefined;
    if (wildcard === '%') literals.push(literal);
    literal = wildcard === '%' ? '' : literal + character;
  }
  return [...literals, literal];
}

/** Matches a text that starts with the first literal, ends with the last one, and contains the others in order. */
function inSequence([prefix = '', ...middle]: readonly string[]): (text: string) => boolean {
  const suffix = middle.pop();
  if (suffix === undefined) return (text) => text === prefix;
  return (text) => {
    if (!text.startsWith(prefix) || !text.endsWith(suffix)) return false;
    let end = prefix.length;
    for (const literal of middle) {
      const start = text.indexOf(literal, end);
      if (start < 0) return false;
      end = start + literal.length;
    }
    return end <= text.length - suffix.length;
  };
}

/**
 * The Shift-And algorithm reads the text once and advances 32 positions per operation. A regular expression can take more than a
 * second on one property, even without quantifiers.
 */
function shiftAnd(automaton: Automaton): (text: string) => boolean {
  const { repeating, end } = automaton;
  const reached = new Int32Array(repeating.length);
  const acceptsAnySuffix = has(repeating, end);
  return (text) => {
    add(reached.fill(0), 0);
    for (let at = 0; at < text.length;) {
      if (acceptsAnySuffix && has(reached, end)) return true;
      const codePoint = text.codePointAt(at) ?? 0;
      if (!advance(automaton, reached, codePoint)) return false;
      at += codePoint > 0xffff ? 2 : 1;
    }
    return has(reached, end);
  };
}

/** Consumes one character. Returns whether any position is still reached. */
function advance(
  { afterAny, afterLiteral, repeating }: Automaton,
  reached: Positions,
  codePoint: number,
): boolean {
  const afterThis = afterLiteral.get(codePoint) ?? afterAny;
  let carry = 0;
  let union = 0;
  for (let word = 0; word < reached.length; word++) {
    const before = reached[word] ?? 0;
    const moved = ((before << 1) | carry) & ((afterThis[word] ?? 0) | (afterAny[word] ?? 0));
    const after = moved | (before & (repeating[word] ?? 0));
    reached[word] = after;
    union |= after;
    carry = before >>> 31;
  }
  return union !== 0;
}

function automatonOf(pattern: string, escape: string | undefined): Automaton {
  const empty = (): Positions => new Int32Array((pattern.length >> 5) + 1);
  const [afterAny, repeating] = [empty(), empty()];
  const afterLiteral = new Map<number, Positions>();
  let end = 0;
  let isEscaped = false;
  for (const character of pattern) {
    const wildcard = isEscaped ? '' : character;
    isEscaped = !isEscaped && character === escape;
    if (isEscaped) continue;
    const codePoint = character.codePointAt(0) ?? 0;
    if (wildcard === '%') add(repeating, end);
    else if (wildcard === '_') add(afterAny, ++end);
    else afterLiteral.set(codePoint, add(afterLiteral.get(codePoint) ?? empty(), ++end));
  }
  return { afterAny, afterLiteral, repeating, end };
}

function add(positions: Positions, position: number): Positions {
  positions[position >> 5] = (positions[position >> 5] ?? 0) | (1 << (position & 31));
  return positions;
}

function has(positions: Positions, position: number): boolean {
  return ((positions[position >> 5] ?? 0) & (1 << (position & 31))) !== 0;
}
