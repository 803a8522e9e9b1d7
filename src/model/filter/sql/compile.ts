import { isCondition, isNumeric, type Condition, type Operand, type Ordering } from './ast.ts';
import { calculate } from './arithmetic.ts';
import type { Dialect } from './lexer.ts';
import { compileContains, compileLike } from './like.ts';
import { FALSE, not, toTruth, TRUE, UNKNOWN, type Truth } from './truth.ts';
import { mismatchChecks, type TypeSource } from './type-check.ts';
import { booleanOf, equalNumbers, jmsNumberOf, numberOf, type NumericValue } from './values.ts';
import { workUnits, type Meter } from '../meter.ts';

/** Provides a message's properties to a compiled condition. */
export interface PropertySource extends TypeSource {
  /** If set, it runs the text scans. */
  readonly meter?: Meter | undefined;
  /** Returns the message's value for the property `CompiledSql.names[slot]`, or undefined if the message lacks that property. */
  text(slot: number): string | undefined;
}

const propertyBytesMax = 16 * 1024;

type Evaluate<T> = (source: PropertySource) => T;

/**
 * A compiled SQL filter. `names` lists the message properties that the filter reads, and `evaluate` looks each one up by its
 * index (slot) in that list.
 */
export interface CompiledSql {
  readonly names: readonly string[];
  readonly evaluate: Evaluate<Truth>;
  /** The work units of one evaluation, apart from its text scans. */
  readonly fixedUnits: number;
  /** Returns the maximum work units of one evaluation for a message of this size. */
  readonly estimate: (bytes: number) => number;
}

export function compileSql(condition: Condition, dialect: Dialect = 'sql'): CompiledSql {
  const compiler = new Compiler(dialect);
  const evaluate = compiler.condition(condition);
  const { names, terms, unitsPerChar } = compiler;
  const fixedUnits = workUnits.message + terms * workUnits.term;
  const estimate = (bytes: number): number => fixedUnits + unitsPerChar * Math.min(bytes, propertyBytesMax);
  return { evaluate, names, fixedUnits, estimate };
}

/**
 * Compiles an SQL condition to closures. A comparison evaluates to UNKNOWN if it uses a property that the message lacks. A
 * numeric comparison also evaluates to UNKNOWN if the property's value is not a number.
 */
class Compiler {
  readonly names: string[] = [];
  terms = 0;
  /** The sum over all text scans. */
  unitsPerChar = 0;
  readonly #slots = new Map<string, number>();
  readonly #dialect: Dialect;

  constructor(dialect: Dialect) {
    this.#dialect = dialect;
  }

  condition(node: Condition): Evaluate<Truth> {
    this.terms += 1;
    const evaluate = this.#untyped(node);
    const checks = this.#dialect === 'jms' ? mismatchChecks(node, (name) => this.#slot(name)) : [];
    if (checks.length === 0) return evaluate;
    return (source) => {
      for (const isMismatch of checks) if (isMismatch(source)) return FALSE;
      return evaluate(source);
    };
  }

  #untyped(node: Condition): Evaluate<Truth> {
    switch (node.kind) {
      case 'constant':
        return constant(node.value === 'NULL' ? UNKNOWN : toTruth(node.value === 'TRUE'));
      case 'flag':
        return this.#flag(node.name);
      case 'not': {
        const inner = this.condition(node.condition);
        return (source) => not(inner(source));
      }
      case 'and':
        return all(node.conditions.map((each) => this.condition(each)));
      case 'or':
        return any(node.conditions.map((each) => this.condition(each)));
      case 'isNull': {
        const isKnown = this.#known(node.operand);
        return (source) => toTruth(isKnown(source) === node.negated);
      }
      default:
        return this.#predicate(node);
    }
  }

  #predicate(
    node: Extract<Condition, { kind: 'equal' | 'order' | 'between' | 'in' | 'match' }>,
  ): Evaluate<Truth> {
    switch (node.kind) {
      case 'equal':
        return negatedIf(node.negated, this.#equal(node.left, node.right));
      case 'order':
        return this.#order(node.operator, node.left, node.right);
      case 'between': {
        const { operand, low, high } = node;
        const inside = all([this.#order('>=', operand, low), this.#order('<=', operand, high)]);
        return negatedIf(node.negated, inside);
      }
      case 'in': {
        const values = new Set(node.values);
        return negatedIf(
          node.negated,
          this.#test(node.name, (text) => values.has(text)),
        );
      }
      default:
        return negatedIf(node.negated, this.#match(node));
    }
  }

  #equal(left: Operand, right: Operand): Evaluate<Truth> {
    if (isNumeric(left) || isNumeric(right))
      return compared(this.#number(left), this.#number(right), equalNumbers);
    if (isCondition(left) || isCondition(right)) return equalTruths(this.#truth(left), this.#truth(right));
    return compared(this.#text(left), this.#text(right), (a, b) => a === b);
  }

  #order(operator: Ordering, left: Operand, right: Operand): Evaluate<Truth> {
    return compared(this.#number(left), this.#number(right), orders[operator]);
  }

  #test(name: string, accepts: (text: string) => boolean): Evaluate<Truth> {
    const slot = this.#slot(name);
    return (source) => {
      const text = source.text(slot);
      return text === undefined ? UNKNOWN : toTruth(accepts(text));
    };
  }

  #match({ name, operator, text: wanted, escape }: Extract<Condition, { kind: 'match' }>): Evaluate<Truth> {
    if (operator === 'STARTSWITH') return this.#test(name, (text) => text.startsWith(wanted));
    if (operator === 'ENDSWITH') return this.#test(name, (text) => text.endsWith(wanted));
    const scan = operator === 'LIKE' ? compileLike(wanted, escape) : compileContains(wanted);
    const slot = this.#slot(name);
    this.unitsPerChar += scan.unitsPerChar;
    return (source) => {
      const text = source.text(slot);
      return text === undefined ? UNKNOWN : toTruth(source.meter?.scan(scan, text) ?? scan.accepts(text));
    };
  }

  #flag(name: string): Evaluate<Truth> {
    return this.#test(name, booleanOf);
  }

  #truth(node: Operand): Evaluate<Truth> {
    if (node.kind === 'property') return this.#flag(node.name);
    if (isCondition(node)) return this.condition(node);
    return constant(node.kind === 'text' ? toTruth(booleanOf(node.value)) : UNKNOWN);
  }

  #text(node: Operand): Evaluate<string | undefined> {
    if (node.kind === 'text') return constant(node.value);
    if (node.kind !== 'property') return constant(undefined);
    const slot = this.#slot(node.name);
    return (source) => source.text(slot);
  }

  #number(node: Operand): Evaluate<NumericValue | undefined> {
    this.terms += 1;
    if (node.kind === 'number') return constant(node.value);
    if (node.kind === 'text') return constant(numberOf(node.value));
    if (node.kind === 'arithmetic') {
      const [left, right] = [this.#number(node.left), this.#number(node.right)];
      return (source) => {
        const a = left(source);
        const b = right(source);
        return a === undefined || b === undefined ? undefined : calculate(node.operator, a, b);
      };
    }
    if (node.kind === 'negative') {
      const inner = this.#number(node.operand);
      return (source) => {
        const value = inner(source);
        return value === undefined ? undefined : -value;
      };
    }
    if (node.kind !== 'property') return constant(undefined);
    const slot = this.#slot(node.name);
    const parse = this.#dialect === 'jms' ? jmsNumberOf : numberOf;
    return (source) => {
      const text = source.text(slot);
      return text === undefined ? undefined : parse(text);
    };
  }

  #known(node: Operand): Evaluate<boolean> {
    if (node.kind === 'property' || node.kind === 'text') {
      const text = this.#text(node);
      return (source) => text(source) !== undefined;
    }
    if (isCondition(node)) {
      const truth = this.condition(node);
      return (source) => truth(source) !== UNKNOWN;
    }
    const value = this.#number(node);
    return (source) => value(source) !== undefined;
  }

  #slot(name: string): number {
    const slot = this.#slots.get(name) ?? this.names.push(name) - 1;
    this.#slots.set(name, slot);
    return slot;
  }
}

const orders: Readonly<Record<Ordering, (a: NumericValue, b: NumericValue) => boolean>> = {
  '<': (a, b) => a < b,
  '<=': (a, b) => a <= b,
  '>': (a, b) => a > b,
  '>=': (a, b) => a >= b,
};

function constant<T>(value: T): Evaluate<T> {
  return () => value;
}

function negatedIf(negated: boolean, evaluate: Evaluate<Truth>): Evaluate<Truth> {
  return negated ? (source) => not(evaluate(source)) : evaluate;
}

function all(parts: readonly Evaluate<Truth>[]): Evaluate<Truth> {
  return (source) => {
    let least: Truth = TRUE;
    for (const part of parts) {
      const value = part(source);
      if (value < least) least = value;
      if (least === FALSE) return FALSE;
    }
    return least;
  };
}

function any(parts: readonly Evaluate<Truth>[]): Evaluate<Truth> {
  return (source) => {
    let greatest: Truth = FALSE;
    for (const part of parts) {
      const value = part(source);
      if (value > greatest) greatest = value;
      if (greatest === TRUE) return TRUE;
    }
    return greatest;
  };
}

function compared<T>(
  left: Evaluate<T | undefined>,
  right: Evaluate<T | undefined>,
  holds: (a: T, b: T) => boolean,
): Evaluate<Truth> {
  return (source) => {
    const a = left(source);
    const b = a === undefined ? undefined : right(source);
    return a === undefined || b === undefined ? UNKNOWN : toTruth(holds(a, b));
  };
}

function equalTruths(left: Evaluate<Truth>, right: Evaluate<Truth>): Evaluate<Truth> {
  return (source) => {
    const a = left(source);
    const b = right(source);
    return a === UNKNOWN || b === UNKNOWN ? UNKNOWN : toTruth(a === b);
  };
}
