import { InvalidArgumentError } from 'commander';
import { parseBytes } from '../../src/model/unit-syntax.ts';

export function positive(text: string): number {
  const value = Number(text);
  if (!(value > 0)) throw new InvalidArgumentError('not a positive number');
  return value;
}

export function counts(text: string): number[] {
  if (!/^\d+(?:,\d+)*$/u.test(text))
    throw new InvalidArgumentError('not a list of integers, such as 4 or 0,2,4');
  return [...new Set(text.split(',').map(Number))];
}

export function size(text: string): number {
  const bytes = parseBytes(text) ?? 0;
  if (bytes === 0) throw new InvalidArgumentError('not a positive size with a unit, such as 500MiB or 20GiB');
  return bytes;
}
