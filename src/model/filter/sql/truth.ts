/** The truth values of SQL's three-valued logic. They are numbered so that AND yields the smallest operand and OR the largest. */
export const FALSE = 0;
export const UNKNOWN = 1;
export const TRUE = 2;
export type Truth = typeof FALSE | typeof UNKNOWN | typeof TRUE;

export function toTruth(value: boolean): Truth {
  return value ? TRUE : FALSE;
}

export function not(value: Truth): Truth {
  if (value === UNKNOWN) return UNKNOWN;
  return value === TRUE ? FALSE : TRUE;
}
