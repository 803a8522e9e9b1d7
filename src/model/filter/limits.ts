/** The limits of one filter expression. An expression that exceeds them is refused. */
export const filterLimits = {
  /** The maximum length of a filter expression, in UTF-16 code units. */
  chars: 64 * 1024,
  /** The maximum total number of property names, literal values and NULL tests in an SQL filter. */
  terms: 1000,
  /** The maximum nesting depth of parentheses, NOT, and unary plus or minus in an SQL filter. */
  depth: 64,
  /** The maximum total length of an expression's LIKE patterns. */
  patternChars: 1024,
} as const;
