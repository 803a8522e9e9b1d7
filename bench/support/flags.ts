import { InvalidArgumentError } from 'commander';
import { parseBytes } from '../../src/model/unit-syntax.ts';

export function positive(text: string): number {
  const value = Number(text);
  if (!(value > 0)) throw new InvalidArgumentError('not a positive number');
  return value;
}

export function size(text: string): number {
  const bytes = parseBytes(text) ?? 0;
  if (bytes === 0) throw new InvalidArgumentError('not a positive size with a unit, such as 500MiB or 20GiB');
  return bytes;
}
