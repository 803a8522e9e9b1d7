/**
 * A number in an SQL filter or a message property. An integer that a double cannot represent exactly is held as a bigint, so that
 * distinct 64-bit ids do not compare as equal.
 */
export type NumericValue = number | bigint;

/**
 * The maximum length of a string that is parsed as a number. The limit bounds the parsing cost, because a property can be 16 KiB
 * long.
 */
const numberCharsMax = 64;
const integer = /^[+-]?\d+$/;
const decimal = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;

/** Parses a number. Returns undefined if the string is not numeric. */
export function numberOf(text: string): NumericValue | undefined {
  if (text.length > numberCharsMax || !decimal.test(text)) return undefined;
  const value = Number(text);
  if (integer.test(text) && !Number.isSafeInteger(value)) return BigInt(text.replace('+', ''));
  return Number.isFinite(value) ? value : undefined;
}

/** Parses a property for a JMS selector, in which a floating-point value can be infinite. */
export function jmsNumberOf(text: string): NumericValue | undefined {
  return text === 'Infinity' || text === '-Infinity' ? Number(text) : numberOf(text);
}

/** Compares by numeric value, so that a number can equal a bigint. */
export function equalNumbers(a: NumericValue, b: NumericValue): boolean {
  return !(a < b) && !(a > b);
}

/** Converts a property value to a boolean as RocketMQ does. The string `true`, in any letter case, is true. All others are false. */
export function booleanOf(text: string): boolean {
  return text.length === 4 && text.toLowerCase() === 'true';
}
