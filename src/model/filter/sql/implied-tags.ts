import type { Condition, Operand } from './ast.ts';

/** The property name by which an expression refers to the message's tag. */
export const tagName = 'TAGS';

/**
 * Returns the tags that an SQL condition allows. A message with any other tag cannot match. For example, `TAGS = 'a' AND price >
 * 20` allows only the tag `a`. Returns undefined if the condition does not restrict the tag.
 */
export function impliedTags(condition: Condition): ReadonlySet<string> | undefined {
  switch (condition.kind) {
    case 'equal':
      if (condition.negated) return undefined;
      return tagOf(condition.left, condition.right) ?? tagOf(condition.right, condition.left);
    case 'in':
      return condition.negated || condition.name !== tagName ? undefined : new Set(condition.values);
    case 'and':
      return smallest(condition.conditions);
    case 'or':
      return union(condition.conditions);
    default:
      return undefined;
  }
}

function tagOf(property: Operand, value: Operand): ReadonlySet<string> | undefined {
  const isTag = property.kind === 'property' && property.name === tagName && value.kind === 'text';
  return isTag ? new Set([value.value]) : undefined;
}

function smallest(conditions: readonly Condition[]): ReadonlySet<string> | undefined {
  let least: ReadonlySet<string> | undefined;
  for (const condition of conditions) {
    const tags = impliedTags(condition);
    if (tags !== undefined && (least === undefined || tags.size < least.size)) least = tags;
  }
  return least;
}

function union(conditions: readonly Condition[]): ReadonlySet<string> | undefined {
  const tags = new Set<string>();
  for (const condition of conditions) {
    const implied = impliedTags(condition);
    if (implied === undefined) return undefined;
    for (const tag of implied) tags.add(tag);
  }
  return tags;
}
