import type { Arithmetic, Condition, Operand } from '../../../src/model/filter/sql/ast.ts';

type Properties = Readonly<Record<string, string>>;
/** Null means unknown. */
type Tri = boolean | null;

/** A naive reference interpreter for conditions. Numbers are exact fractions. */
export function meaning(node: Condition, of: Properties): Tri {
  switch (node.kind) {
    case 'constant':
      return node.value === 'NULL' ? null : node.value === 'TRUE';
    case 'flag':
      return truth({ kind: 'property', name: node.name }, of);
    case 'not':
      return negate(meaning(node.condition, of));
    case 'and':
      return conjunction(node.conditions.map((each) => meaning(each, of)));
    case 'or':
      return negate(conjunction(node.conditions.map((each) => negate(meaning(each, of)))));
    case 'order':
      return ordered(node.left, node.operator, node.right, of);
    case 'isNull':
      return isMissing(node.operand, of) !== node.negated;
    default: {
      const plain = predicate(node, of);
      return node.negated ? negate(plain) : plain;
    }
  }
}

function predicate(
  node: Extract<Condition, { kind: 'equal' | 'between' | 'in' | 'match' }>,
  of: Properties,
): Tri {
  if (node.kind === 'equal') return equal(node.left, node.right, of);
  if (node.kind === 'between') {
    const { operand, low, high } = node;
    return conjunction([ordered(operand, '>=', low, of), ordered(operand, '<=', high, of)]);
  }
  const text = of[node.name];
  if (text === undefined) return null;
  if (node.kind === 'in') return node.values.includes(text);
  if (node.operator === 'CONTAINS') return text.split(node.text).length > 1;
  const { length } = node.text;
  return (node.operator === 'STARTSWITH' ? text.slice(0, length) : text.slice(-length)) === node.text;
}

function conjunction(values: readonly Tri[]): Tri {
  if (values.includes(false)) return false;
  return values.includes(null) ? null : true;
}

function negate(value: Tri): Tri {
  return value === null ? null : !value;
}

function equal(left: Operand, right: Operand, of: Properties): Tri {
  const sides = [left, right];
  if (sides.some(({ kind }) => kind === 'number' || kind === 'negative' || kind === 'arithmetic')) {
    const difference = compare(left, right, of);
    return difference === null ? null : difference === 0n;
  }
  const asTexts = sides.every(({ kind }) => kind === 'property' || kind === 'text');
  const [a, b] = sides.map((side) => (asTexts ? textOf(side, of) : truth(side, of)));
  return a === null || a === undefined || b === null || b === undefined ? null : a === b;
}

function ordered(left: Operand, operator: string, right: Operand, of: Properties): Tri {
  const difference = compare(left, right, of);
  if (difference === null) return null;
  if (difference === 0n) return operator.endsWith('=');
  return operator.startsWith(difference < 0n ? '<' : '>');
}

/** Returns a value with the sign of a - b. */
function compare(left: Operand, right: Operand, of: Properties): bigint | null {
  const a = fraction(left, of);
  const b = fraction(right, of);
  return a === null || b === null ? null : a - b;
}

function textOf(node: Operand, of: Properties): string | null {
  if (node.kind === 'text') return node.value;
  return node.kind === 'property' ? (of[node.name] ?? null) : null;
}

function truth(node: Operand, of: Properties): Tri {
  if (node.kind === 'number' || node.kind === 'negative' || node.kind === 'arithmetic') return null;
  if (node.kind !== 'property' && node.kind !== 'text') return meaning(node, of);
  const text = textOf(node, of);
  return text === null ? null : /^true$/i.test(text);
}

const digitsAfterPoint = 100;
const one = 10n ** BigInt(digitsAfterPoint);

/** Returns the operand's value multiplied by `one`. */
function fraction(node: Operand, of: Properties): bigint | null {
  if (node.kind === 'arithmetic') {
    const [a, b] = [fraction(node.left, of), fraction(node.right, of)];
    return a === null || b === null ? null : calculated(a, node.operator, b);
  }
  if (node.kind === 'negative') {
    const value = fraction(node.operand, of);
    return value === null ? null : -value;
  }
  const text = node.kind === 'number' ? digitsOf(node.value) : textOf(node, of);
  return text === null ? null : decimal(text);
}

/** Arithmetic is exact for 64-bit integers, and uses doubles otherwise. */
function calculated(a: bigint, operator: Arithmetic, b: bigint): bigint | null {
  if (operator === '/' && b === 0n) return null;
  const exact = { '+': a + b, '-': a - b, '*': (a * b) / one, '/': (a * one) / (b || 1n) }[operator];
  const isWhole = [a, b, exact].every((value) => value % one === 0n);
  if (isWhole && BigInt.asIntN(64, exact / one) === exact / one) return exact;
  const [x, y] = [Number(`${a}e-${digitsAfterPoint}`), Number(`${b}e-${digitsAfterPoint}`)];
  return decimal(digitsOf({ '+': x + y, '-': x - y, '*': x * y, '/': x / y }[operator]));
}

/** Returns the digits without the exponent notation that very large and small numbers normally use. */
function digitsOf(value: number | bigint): string {
  if (typeof value === 'bigint' || Number.isInteger(value)) return BigInt(value).toString();
  return Math.abs(value) < 1e-6 ? value.toFixed(digitsAfterPoint) : String(value);
}

function decimal(text: string): bigint | null {
  // A number with an exponent is a double.
  if (/^[\d.+-]+e\d+$/.test(text)) return decimal(digitsOf(Number(text)));
  const [, sign = '', whole = '', part = ''] = /^([+-]?)(\d*)\.?(\d*)$/.exec(text) ?? [];
  if (whole === '' && part === '') return null;
  const value = BigInt(whole + part.padEnd(digitsAfterPoint, '0'));
  return sign === '-' ? -value : value;
}

function isMissing(node: Operand, of: Properties): boolean {
  if (node.kind === 'property') return of[node.name] === undefined;
  if (node.kind === 'text' || node.kind === 'number') return false;
  if (node.kind === 'negative' || node.kind === 'arithmetic') return fraction(node, of) === null;
  return meaning(node, of) === null;
}
