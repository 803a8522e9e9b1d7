import { isCondition, type Condition, type Operand } from './ast.ts';

export type ValueType = 'string' | 'number' | 'boolean';

/** Provides the types of a message's properties to a JMS selector. */
export interface TypeSource {
  /** Returns undefined if the property is missing, or is untyped text that converts to any type. */
  type(slot: number): ValueType | undefined;
}

type Check = (source: TypeSource) => boolean;
type SlotOf = (name: string) => number;

/** Compiles the checks that detect operands of unlike types. In JMS, such a comparison is false, also with `<>` or `NOT IN`. */
export function mismatchChecks(node: Condition, slotOf: SlotOf): Check[] {
  const expect = (type: ValueType, ...operands: Operand[]): Check[] =>
    operands.flatMap((operand) => checksOf(operand, type, slotOf));
  switch (node.kind) {
    case 'flag':
      return expect('boolean', { kind: 'property', name: node.name });
    case 'in':
    case 'match':
      return expect('string', { kind: 'property', name: node.name });
    case 'order':
      return expect('number', node.left, node.right);
    case 'between':
      return expect('number', node.operand, node.low, node.high);
    case 'equal': {
      const { left, right } = node;
      return left.kind === 'property' && right.kind === 'property'
        ? [differ(slotOf(left.name), slotOf(right.name))]
        : expect(staticType(left.kind === 'property' ? right : left), left, right);
    }
    default:
      return [];
  }
}

function checksOf(node: Operand, type: ValueType, slotOf: SlotOf): Check[] {
  if (node.kind === 'property') {
    const slot = slotOf(node.name);
    return [(source) => (source.type(slot) ?? type) !== type];
  }
  if (staticType(node) !== type) return [() => true];
  if (node.kind === 'negative') return checksOf(node.operand, type, slotOf);
  return node.kind === 'arithmetic'
    ? [node.left, node.right].flatMap((side) => checksOf(side, type, slotOf))
    : [];
}

/** Returns the type of an operand other than a property. */
function staticType(node: Operand): ValueType {
  if (isCondition(node)) return 'boolean';
  return node.kind === 'text' ? 'string' : 'number';
}

function differ(left: number, right: number): Check {
  return (source) => {
    const type = source.type(left);
    return type !== undefined && (source.type(right) ?? type) !== type;
  };
}
